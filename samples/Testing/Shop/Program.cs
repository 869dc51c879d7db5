// A web application that writes orders to Kafka. It knows nothing of StreamHouse. Shop.Tests runs it against a test server.

using Confluent.Kafka;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton(services => new ProducerBuilder<string, string>(new ProducerConfig
{
    BootstrapServers = services.GetRequiredService<IConfiguration>().GetConnectionString("kafka"),
    EnableIdempotence = true,
}).Build());
WebApplication app = builder.Build();

app.MapPost("/orders/{customer}/{item}", async (string customer, string item, IProducer<string, string> producer) =>
{
    try
    {
        await producer.ProduceAsync("orders", new Message<string, string> { Key = customer, Value = item });
        return Results.Accepted();
    }
    catch (KafkaException e)
    {
        return Results.Problem(e.Message, statusCode: StatusCodes.Status503ServiceUnavailable);
    }
});
app.Run();
