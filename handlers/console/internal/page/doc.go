// Package page is what all topics of the console share: the request (Visit), the layout and the menu, languages and formats,
// flash messages, uploads, static files, and the links from one topic to another. It imports no topic.
package page
