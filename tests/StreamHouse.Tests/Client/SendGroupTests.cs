using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client.Transport;

namespace StreamHouse.Tests.Client;

/// <summary>The streams are not started, so their batches stay before the writing loop.</summary>
public sealed class SendGroupTests
{
    private static readonly ProduceCall Batch = new("t", 0, default, new byte[1], TimeSpan.FromMinutes(1));

    [Fact]
    public void Batches_of_a_round_leave_at_its_end_and_later_ones_at_once()
    {
        ProduceStream[] streams = [Open(), Open()];
        using (new SendGroup())
        {
            Array.ForEach(streams, stream => stream.TrySend(Batch));
            streams.ShouldAllBe(stream => !stream.HasOutgoing);
        }
        streams.ShouldAllBe(stream => stream.HasOutgoing);

        ProduceStream later = Open();
        _ = later.TrySend(Batch);
        later.HasOutgoing.ShouldBeTrue();
    }

    [Fact]
    public void Round_holds_no_batch_of_another_thread()
    {
        ProduceStream stream = Open();
        using SendGroup round = new();

        Thread other = new(() => stream.TrySend(Batch));
        other.Start();
        other.Join();

        stream.HasOutgoing.ShouldBeTrue();
    }

    private static ProduceStream Open() => new(transport: null!, "t", TimeProvider.System, NullLogger.Instance);
}
