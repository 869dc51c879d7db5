using System.Diagnostics;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Services.Tracing;

namespace StreamHouse.Hosting.Peers;

/// <summary>The span <c>produce</c> of a batch, and its children.</summary>
internal sealed class AppendTrace(Activity produce) : IAppendTrace
{
    private readonly ActivitySource _source = produce.Source;
    private readonly ActivityContext _context = produce.Context;

    // Null after EndWith: a trace that waits for its upload needs only the context.
    private Activity? _produce = produce;

    public void AddStep(AppendStep step, TimeSpan duration, long bytes, string? failure = null)
    {
        string name = step switch
        {
            AppendStep.LogSync => "log sync",
            AppendStep.Upload => "upload",
            AppendStep.Commit => "commit",
            _ => throw new ArgumentOutOfRangeException(nameof(step), step, "Not a step."),
        };
        _source.Begin(name, ActivityKind.Internal, _context, duration)?.SetTag("streamhouse.bytes", bytes)
            .End(failure is null ? BrokerErrorCode.None : BrokerErrorCode.StorageFailed, failure);
    }

    public void EndWith(Task<AppendResult> answer)
    {
        _ = EndAsync(_produce!, answer);
        _produce = null;
    }

    /// <summary>Sends the batch to its leader before the method returns, in a span that the leader continues.</summary>
    public Task<PeerAnswer> ForwardAsync(ClusterNode leader, AppendStream stream, in PeerAppend append)
    {
        if (_source.Begin("forward", ActivityKind.Client, _context) is not { } hop)
        {
            return stream.AppendAsync(append);
        }
        hop.SetTag("streamhouse.leader", leader.AgentId);
        RemoteSpan context = new(hop.Id!, hop.TraceStateString ?? "");
        Task<PeerAnswer> answer = stream.AppendAsync(append with { Request = append.Request with { Hop = context } });
        _ = EndAsync(hop, answer);
        return answer;
    }

    private static async Task EndAsync(Activity span, Task<AppendResult> answer)
    {
        AppendResult result = await answer.ConfigureAwait(false);
        if (result.Error == BrokerErrorCode.None)
        {
            span.SetTag("messaging.batch.message_count", result.RecordCount).SetTag("messaging.streamhouse.offset", result.BaseOffset);
        }
        span.End(result.Error, result.Message);
    }

    private static async Task EndAsync(Activity span, Task<PeerAnswer> answer)
    {
        AppendResult result = (await answer.ConfigureAwait(false)).Result;
        span.End(result.Error, result.Message);
    }
}
