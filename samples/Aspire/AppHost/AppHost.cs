// Runs a server and a worker. Open the dashboard that this prints, follow the link "Console", and write a record to the topic "orders".
//   dotnet run --project samples/Aspire/AppHost

var builder = DistributedApplication.CreateBuilder(args);

var events = builder.AddStreamHouse("events")
    .WithTopic("orders", partitions: 3)
    .WithTopic("receipts", partitions: 1);

builder.AddProject<Projects.OrderWorker>("worker")
    .WithReference(events)
    .WaitFor(events);

builder.Build().Run();
