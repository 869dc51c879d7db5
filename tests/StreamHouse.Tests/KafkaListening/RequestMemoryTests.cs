using StreamHouse.FrontEnds.Kafka.Frames;

namespace StreamHouse.Tests.KafkaListening;

public sealed class RequestMemoryTests
{
    [Fact]
    public void Reservations_wait_in_order_when_the_limit_is_reached()
    {
        RequestMemory memory = new(100);
        memory.ReserveAsync(80).AsTask().IsCompleted.ShouldBeTrue();
        Task large = memory.ReserveAsync(60).AsTask();
        Task small = memory.ReserveAsync(10).AsTask();

        large.IsCompleted.ShouldBeFalse();
        small.IsCompleted.ShouldBeFalse("it would fit, but must not overtake");
        memory.IsContested.ShouldBeTrue();

        memory.Release(80);

        large.IsCompleted.ShouldBeTrue();
        small.IsCompleted.ShouldBeTrue();
        memory.Used.ShouldBe(70);
        memory.IsContested.ShouldBeFalse();
    }

    [Fact]
    public void One_request_above_the_limit_need_not_wait()
    {
        RequestMemory memory = new(100);
        memory.ReserveAsync(1).AsTask().IsCompleted.ShouldBeTrue();
        memory.ReserveAsync(1000).AsTask().IsCompleted.ShouldBeTrue("the first may wait for a request behind this one");
        Task next = memory.ReserveAsync(1000).AsTask();
        next.IsCompleted.ShouldBeFalse();

        memory.Release(1000);

        next.IsCompleted.ShouldBeTrue();
    }

    [Fact]
    public void Small_requests_do_not_wait_for_large_ones()
    {
        RequestMemory memory = new(1000, smallBytes: 10);
        memory.ReserveAsync(1000).AsTask().IsCompleted.ShouldBeTrue();
        memory.ReserveAsync(500).AsTask().IsCompleted.ShouldBeFalse();

        memory.ReserveAsync(10).AsTask().IsCompleted.ShouldBeTrue();

        memory.Release(10);
        memory.Release(1000);
        memory.Used.ShouldBe(500);
    }
}
