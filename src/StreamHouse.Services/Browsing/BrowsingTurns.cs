using System.ComponentModel.DataAnnotations;
using System.Threading.Channels;
using StreamHouse.Contracts;

namespace StreamHouse.Services.Browsing;

/// <summary>Limits of searches in records.</summary>
public sealed record SearchOptions
{
    /// <summary>The number of searches that run at the same time, each on one core. Others take turns with them. 0 means half of the cores.</summary>
    [Range(0, 256)]
    public int ConcurrencyMax { get; init; }
}

/// <summary>Limits how many requests read records at the same time, and thus their memory and processor time. gRPC and HTTP share it.</summary>
internal sealed class BrowsingTurns(SearchOptions options, TimeProvider clock)
{
    private const int ReadsMax = 4;

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);

    // A request holds a place in a channel. Waiting writers get the free places in the order of their arrival.
    private readonly Channel<bool> _reads = Channel.CreateBounded<bool>(ReadsMax);
    private readonly Channel<bool> _searches =
        Channel.CreateBounded<bool>(options.ConcurrencyMax > 0 ? options.ConcurrencyMax : Math.Max(1, Environment.ProcessorCount / 2));

    /// <summary>Waits for a turn. Searches have their own queue, so that browsing and the live tail do not wait for them.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/>: the wait was too long.</exception>
    public async Task<Turn> TakeAsync(bool isSearch, CancellationToken ct)
    {
        Channel<bool> places = isSearch ? _searches : _reads;
        using CancellationTokenSource patience = new(WaitMax, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, ct);
        try
        {
            await places.Writer.WriteAsync(true, either.Token);
            return new Turn(places.Reader);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new BrokerException(
                BrokerErrorCode.Overloaded,
                isSearch ? "Too many searches are running (Search:ConcurrencyMax). Try again later." : "Too many reads are running. Try again.");
        }
    }

    /// <summary>Dispose it to end the turn.</summary>
    internal readonly struct Turn(ChannelReader<bool> places) : IDisposable
    {
        public void Dispose() => places.TryRead(out _);
    }
}
