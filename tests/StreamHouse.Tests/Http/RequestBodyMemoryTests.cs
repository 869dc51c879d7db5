using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Http;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Http;
using StreamHouse.FrontEnds.Http.Requests;

namespace StreamHouse.Tests.Http;

public sealed class RequestBodyMemoryTests : HttpApiTest
{
    internal override HttpApiOptions Options => new() { BodyBytesMax = 64 * 1024, BodiesBytesMax = 20 * 1024 };

    [Fact]
    public async Task Bodies_beyond_the_memory_limit_get_a_retriable_error()
    {
        await Server.CreateTopicAsync("t");
        for (int i = 0; i < 50; i++)
        {
            // All requests use one connection: it stays usable after a rejected request.
            (await Server.PostAsync("/v1/topics/t/records", new string('x', 30 * 1024), "application/octet-stream")).Status.ShouldBe(HttpStatusCode.TooManyRequests);
        }
        Answer refused = await Server.PostAsync("/v1/topics/t/records", new string('x', 30 * 1024), "application/octet-stream");
        refused.ShouldBeProblem(HttpStatusCode.TooManyRequests, BrokerErrorCode.Overloaded, "memory");
        refused.Headers["Retry-After"].ShouldBe("1");
        await Eventually.TrueAsync(() => Server.Service<RequestBodies>().BytesInMemory == 0);
        (await Server.PostAsync("/v1/topics/t/records", new string('x', 10 * 1024), "application/octet-stream")).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Bodies_of_administrative_requests_count_too()
    {
        Answer refused = await Server.PostAsync("/v1/topics", $$"""{"name":"{{new string('x', 30 * 1024)}}"}""");

        refused.ShouldBeProblem(HttpStatusCode.TooManyRequests, BrokerErrorCode.Overloaded, "memory");
        (await Server.PostAsync("/v1/topics", "\uFEFF{\"name\":\"t\"}")).Status.ShouldBe(HttpStatusCode.Created);
        await Eventually.TrueAsync(() => Server.Service<RequestBodies>().BytesInMemory == 0);
    }

    [Fact]
    public async Task Bodies_that_are_only_announced_get_half_of_the_memory_at_most()
    {
        const int Declared = 8 << 20;
        RequestBodies bodies = new(new HttpApiOptions { BodiesBytesMax = 4 * Declared });
        Pipe[] silent = [.. Enumerable.Range(0, 50).Select(_ => new Pipe())];
        long before = GC.GetAllocatedBytesForCurrentThread();

        Task<RequestBody>[] reads = Array.ConvertAll(
            silent, pipe => bodies.ReadAsync(new DefaultHttpContext { Request = { ContentLength = Declared, Body = pipe.Reader.AsStream() } }));

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(3 * Declared);
        bodies.BytesInMemory.ShouldBe(2 * Declared);
        Array.ForEach(silent, pipe => pipe.Writer.Complete());
        Array.ForEach(await Task.WhenAll(reads), body => body.Dispose());
        bodies.BytesInMemory.ShouldBe(0);
    }
}
