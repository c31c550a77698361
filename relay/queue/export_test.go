package queue

// OpenOn is Open with other options for the database.
var OpenOn = openOn
