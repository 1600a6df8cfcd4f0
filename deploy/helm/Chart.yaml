apiVersion: v2
name: reeve
description: A distributed task queue with retries, cron schedules, workflows and a web console.
type: application
version: 2.0.0
appVersion: 2.0.0
kubeVersion: ">=1.30.0-0"
