using StreamHouse.Client;
using StreamHouse.Client.Consumers;

namespace StreamHouse.Tests.Client;

public sealed class PartitionCursorTests
{
    [Theory]
    [InlineData(7, 5, 5)]
    [InlineData(3, 3, 2)]
    public void A_pause_after_a_restore_does_not_return_to_the_lost_history(long position, long expected, long committable)
    {
        PartitionCursor cursor = new(0, ConsumerStart.Earliest);
        cursor.Resolve(position - 1);
        (cursor.Position, cursor.Fetched) = (position, 10);

        cursor.Restore(common: 5);
        cursor.Rewind();

        (cursor.Fetched, cursor.Position, cursor.Committable).ShouldBe((expected, expected, committable));
    }
}
