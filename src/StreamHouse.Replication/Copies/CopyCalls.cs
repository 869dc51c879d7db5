using StreamHouse.Broker.Segments;
using StreamHouse.Records;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Copies;

/// <summary>A range of one node's file. The reply has its bytes.</summary>
internal sealed record CopyRange(string Key, long Position, int Bytes);

/// <summary>Both ends of the calls about copies. A call to this node goes straight to its holder. Thread-safe.</summary>
/// <param name="calls">Reaches the other nodes.</param>
/// <param name="rows">The metadata.</param>
/// <param name="holder">This node's copies. Null for an API server.</param>
/// <param name="book">Names this node.</param>
internal sealed class CopyCalls(NodeCalls calls, ICopyStore rows, CopyHolder? holder, RosterBook book)
{
    /// <summary>The largest range of one call.</summary>
    private const int RangeBytesMax = 4 << 20;

    /// <summary>A transfer has this time, and a second for each MiB.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(2);

    private int _storingWhole;

    public CopyHolder? Holder => holder;

    /// <summary>Null until the engine has replicas.</summary>
    public IReplicaTails? Tails { get; set; }

    /// <summary>Whether this node stores an object that has arrived whole. Appends on another node may wait for it.</summary>
    public bool IsStoringWhole => Volatile.Read(ref _storingWhole) > 0;

    /// <summary>See <see cref="CopyHolder.StoreAsync"/>.</summary>
    public async Task<bool> StoreAsync(int node, CopyRow copy, CopyContent content, CancellationToken ct)
    {
        if (IsHere(node))
        {
            return await holder!.StoreOwnAsync(copy, content.Pieces, ct);
        }
        (CallTarget to, TimeSpan limit) = (calls.Find(node), TimeFor(copy.Bytes, WriteTimeout));
        return await CopyRecipes.SendAsync(copy, content, (recipe, rest) => calls.AskAsync<RecipeOutcome>(to, CallNames.BuildCopy, recipe, rest, limit, ct))
            ?? await calls.AskAsync<bool>(to, CallNames.StoreCopy, copy, content.Pieces, limit, ct);
    }

    /// <summary>See <see cref="IObjectStore.ReadAsync"/>.</summary>
    public Task<int> ReadAsync(int node, string key, long position, Memory<byte> destination, CancellationToken ct) => IsHere(node)
        ? holder!.Files.ReadAsync(key, position, destination, ct)
        : ReadInRangesAsync(
            key, position, destination,
            range => calls.SendAsync(calls.Find(node), CallNames.ReadCopy, range, default, TimeFor(range.Bytes, ReadTimeout), ct));

    /// <summary>Reads from another server with as many calls as the length needs.</summary>
    public static async Task<int> ReadInRangesAsync(string key, long position, Memory<byte> destination, Func<CopyRange, Task<RentedBytes>> call)
    {
        int done = 0;
        while (true)
        {
            CopyRange range = new(key, position + done, Math.Min(RangeBytesMax, destination.Length - done));
            using RentedBytes reply = await call(range);
            reply.Memory.CopyTo(destination[done..]);
            done += reply.Length;
            if (reply.Length < range.Bytes || done == destination.Length)
            {
                return done;
            }
        }
    }

    /// <summary>Makes a node read its file, and correct its row. Returns whether the node has a sound copy.</summary>
    public Task<bool> CheckAsync(CopyRow copy, CancellationToken ct) =>
        calls.AskAsync<bool>(calls.Find(copy.Node), CallNames.CheckCopy, copy.Key, TimeFor(copy.Bytes, ReadTimeout), ct);

    /// <summary>Makes a node fetch an object. Returns false if the object is gone, or has no sound copy.</summary>
    public Task<bool> FetchAsync(int node, CopyRow source, CancellationToken ct) =>
        calls.AskAsync<bool>(calls.Find(node), CallNames.FetchCopy, source.Key, TimeFor(source.Bytes, WriteTimeout), ct);

    /// <summary>Answers a call of another node. Null if it is not about copies.</summary>
    public Task<RentedBytes>? Answer(string call, Envelope request, CancellationToken ct) => holder is null ? null : call switch
    {
        CallNames.StoreCopy => AnswerStoreAsync(holder, request.Read<CopyRow>(), request.Body, ct),
        CallNames.BuildCopy => AnswerBuildAsync(holder, request.Read<CopyRecipe>(), request.Body, ct),
        CallNames.ReadCopy => AnswerReadAsync(holder.Files, request.Read<CopyRange>(), ct),
        CallNames.CheckCopy => AnswerCheckAsync(holder, request.Read<string>(), ct),
        CallNames.FetchCopy => AnswerFetchAsync(holder, request.Read<string>(), ct),
        _ => null,
    };

    private static TimeSpan TimeFor(long bytes, TimeSpan least) => least + TimeSpan.FromSeconds(bytes >> 20);

    private async Task<RentedBytes> AnswerStoreAsync(CopyHolder holder, CopyRow copy, ReadOnlyMemory<byte> content, CancellationToken ct)
    {
        Interlocked.Increment(ref _storingWhole);
        try
        {
            return content.Length == copy.Bytes && Crc32C.Compute(content.Span) == copy.Checksum
                ? Replies.Of(await holder.StoreAsync(copy, [content], ct))
                : throw new IOException($"'{copy.Key}' has arrived with a wrong checksum.");
        }
        finally
        {
            Interlocked.Decrement(ref _storingWhole);
        }
    }

    private async Task<RentedBytes> AnswerBuildAsync(CopyHolder holder, CopyRecipe recipe, ReadOnlyMemory<byte> sent, CancellationToken ct) =>
        Replies.Of(await CopyRecipes.BuildAsync(recipe, sent, Tails, pieces => holder.StoreAsync(recipe.Copy, pieces, ct)));

    public static Task<RentedBytes> AnswerReadAsync(IObjectStore files, CopyRange range, CancellationToken ct) =>
        Replies.FillAsync(Math.Clamp(range.Bytes, 0, RangeBytesMax), reply => files.ReadAsync(range.Key, range.Position, reply, ct));

    private static async Task<RentedBytes> AnswerCheckAsync(CopyHolder holder, string key, CancellationToken ct) =>
        Replies.Of(await holder.ReconcileAsync(key, ct) is { State: CopyState.Sound });

    private bool IsHere(int node) => holder is not null && node == book.Id;

    private async Task<RentedBytes> AnswerFetchAsync(CopyHolder holder, string key, CancellationToken ct) =>
        Replies.Of(await holder.RepairAsync(key, () => ReadSoundAsync(key, ct), ct));

    // Without the checksum, repair would spread a flipped bit.
    private async Task<RentedBytes?> ReadSoundAsync(string key, CancellationToken ct)
    {
        IOException? fault = null;
        foreach (CopyRow source in Placement.OrderForReading(await rows.FindCopiesAsync(key, ct), book).Where(c => c.State == CopyState.Sound))
        {
            RentedBytes? content = new(checked((int)source.Bytes));
            try
            {
                if (await TryReadWholeAsync(source, content, ct))
                {
                    (RentedBytes sound, content) = (content, null);
                    return sound;
                }
                await CheckAsync(source, ct);
            }
            catch (IOException e)
            {
                fault = e;
            }
            finally
            {
                content?.Dispose();
            }
        }
        return fault is null ? null : throw fault;
    }

    private async Task<bool> TryReadWholeAsync(CopyRow source, RentedBytes content, CancellationToken ct)
    {
        try
        {
            int read = await ReadAsync(source.Node, source.Key, 0, content.Memory, ct);
            return source.Matches(source with { Bytes = read, Checksum = Crc32C.Compute(content.Memory.Span[..read]) });
        }
        catch (ObjectNotFoundException)
        {
            return false;
        }
    }
}
