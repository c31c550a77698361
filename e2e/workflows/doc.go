// Package workflows has only tests. They hold the rules of workflows and periodic tickets from outside, with package
// comandatest. The planner's own rules are tested in schema/workflow.
package workflows
