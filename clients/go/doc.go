// Package reeve submits tasks to Reeve, awaits their results and runs them. It has no dependencies.
//
//	client := reeve.Connect("http://127.0.0.1:7338/#key=reeve_...")
//	worker := reeve.Worker{
//		Client:   client,
//		Handlers: map[string]reeve.Handler{"add": add},
//		Options:  map[string]any{"queues": []string{"go"}},
//	}
//	err := worker.Run(context.Background())
//
// In another process:
//
//	taskID, err := client.Submit(ctx, "add", numbers, map[string]any{"queue": "go"})
//	err = client.Result(ctx, taskID, &sum)
package reeve
