using System.Text.Json;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Calls;

/// <summary>Where a call goes.</summary>
/// <param name="Address">Host and port.</param>
/// <param name="Id">The node that must answer. 0 for any.</param>
internal readonly record struct CallTarget(string Address, int Id);

/// <summary>Calls other nodes within a time limit. A call to this node needs no network. Thread-safe.</summary>
/// <param name="links">The network.</param>
/// <param name="self">This node's own service.</param>
/// <param name="book">Names the cluster and the addresses.</param>
/// <param name="clock">The clock.</param>
internal sealed class NodeCalls(INodeLinks links, INodeService self, RosterBook book, TimeProvider clock)
{
    /// <summary>Returns the target of a node of the roster.</summary>
    /// <exception cref="NodeUnavailableException">This process has not heard of the node yet.</exception>
    public CallTarget Find(int id) => book.Roster?.Find(id) is { } node
        ? new(book.AddressOf(node), id)
        : throw new NodeUnavailableException($"The address of node {id} is not known yet.") { HadNoEffect = true };

    /// <summary>Returns the name of a node for the log, or else its number.</summary>
    public string NameOf(int id) => book.Roster?.Find(id)?.Name ?? $"{id}";

    /// <summary>Sends JSON, and returns the JSON of the reply.</summary>
    public Task<TReply> AskAsync<TReply>(CallTarget to, string call, object head, TimeSpan limit, CancellationToken ct) =>
        AskAsync<TReply>(to, call, head, [], limit, ct);

    /// <summary>Does the same with a body in pieces.</summary>
    public async Task<TReply> AskAsync<TReply>(
        CallTarget to, string call, object head, IReadOnlyList<ReadOnlyMemory<byte>> body, TimeSpan limit, CancellationToken ct)
    {
        using RentedBytes reply = await ExchangeAsync(to, call, [.. Encode(to, head, default), .. body], limit, ct);
        try
        {
            return ClusterJson.Read<TReply>(reply.Memory.Span);
        }
        catch (JsonException e)
        {
            throw Unreadable(to, e);
        }
    }

    /// <summary>Returns the content of the reply, or throws its failure.</summary>
    /// <exception cref="NodeUnavailableException">No reply has arrived in time.</exception>
    public Task<RentedBytes> SendAsync(CallTarget to, string call, object head, ReadOnlyMemory<byte> body, TimeSpan limit, CancellationToken ct) =>
        ExchangeAsync(to, call, Encode(to, head, body), limit, ct);

    private ReadOnlyMemory<byte>[] Encode(CallTarget to, object head, ReadOnlyMemory<byte> body) =>
        new Envelope(book.Cluster, to.Id, ClusterJson.Write(head), body).Encode();

    private async Task<RentedBytes> ExchangeAsync(CallTarget to, string call, ReadOnlyMemory<byte>[] request, TimeSpan limit, CancellationToken ct)
    {
        using CancellationTokenSource late = new(limit, clock);
        await using CancellationTokenRegistration cancelled = ct.UnsafeRegister(static s => ((CancellationTokenSource)s!).Cancel(), late);
        try
        {
            return Replies.Open(await (to.Id != 0 && to.Id == book.Id
                ? AnswerHereAsync(call, request, late.Token)
                : links.CallAsync(to.Address, call, request, late.Token)));
        }
        catch (Exception e) when (late.IsCancellationRequested && e is (OperationCanceledException or NodeUnavailableException { HadNoEffect: false }))
        {
            ct.ThrowIfCancellationRequested();
            throw new NodeUnavailableException($"{to.Address} has not answered within {limit.TotalSeconds:0.#} s.", e);
        }
        catch (JsonException e)
        {
            throw Unreadable(to, e);
        }
    }

    private static NodeUnavailableException Unreadable(CallTarget to, JsonException e) =>
        new($"The answer of {to.Address} is not that of a StreamHouse node: {e.Message}", e);

    private async Task<RentedBytes> AnswerHereAsync(string call, ReadOnlyMemory<byte>[] request, CancellationToken ct)
    {
        using var joined = RentedBytes.Join(request);
        return await self.AnswerAsync(call, joined.Memory, ct);
    }
}
