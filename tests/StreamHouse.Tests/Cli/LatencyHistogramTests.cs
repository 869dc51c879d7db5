using StreamHouse.Cli.Bench;

namespace StreamHouse.Tests.Cli;

public sealed class LatencyHistogramTests
{
    [Fact]
    public void Few_and_extreme_values_keep_their_ranks()
    {
        LatencyHistogram histogram = new();
        histogram.ValueAt(0.5).ShouldBe(0);
        foreach (long value in (long[])[-5, 1, 2, 3, 4, 5, 6, 7, 8, 9, 1000])
        {
            histogram.Record(value);
        }

        (histogram.ValueAt(0), histogram.ValueAt(0.5), histogram.ValueAt(0.95)).ShouldBe((0, 5, 1000));
        histogram.Record(long.MaxValue);
        (histogram.Count, histogram.Max).ShouldBe((12, long.MaxValue));
    }

    [Fact]
    public void Percentiles_are_those_of_the_sorted_values()
    {
        LatencyHistogram histogram = new();
        Random random = new(2);
        long[] values = [.. Enumerable.Range(0, 50_000).Select(_ => (long)Math.Exp(random.NextDouble() * 20))];
        foreach (long value in values)
        {
            histogram.Record(value);
        }
        Array.Sort(values);

        foreach (double quantile in (double[])[0.001, 0.5, 0.95, 0.99, 0.999])
        {
            long exact = values[(int)Math.Ceiling(quantile * values.Length) - 1];
            histogram.ValueAt(quantile).ShouldBeInRange(exact, exact + (exact / 1000));
        }
        histogram.ValueAt(1).ShouldBe(values[^1]);
        histogram.Max.ShouldBe(values[^1]);
        histogram.Count.ShouldBe(50_000);
    }

    [Fact]
    public void Recording_allocates_nothing()
    {
        LatencyHistogram histogram = new();
        SendTimes times = new();
        Allocations.Of(Send).ShouldBe(0);

        void Send()
        {
            for (int i = 0; i < 10_000; i++)
            {
                times.Add(i);
            }
            times.Complete(10_000, 20_000, histogram);
        }
    }

    [Fact]
    public void Send_times_come_back_in_order_while_the_ring_grows()
    {
        SendTimes times = new();
        LatencyHistogram histogram = new();
        long next = 0;
        long done = 0;
        for (int round = 1; round < 60; round++)
        {
            for (int i = 0; i < round * 50; i++)
            {
                times.Add(next++);
            }

            // Each record took exactly 100 ticks if the oldest is taken first.
            for (int i = 0; i < round * 40; i++)
            {
                times.Complete(1, done++ + 100, histogram);
            }
        }

        histogram.Max.ShouldBe(100);
        histogram.ValueAt(0).ShouldBe(100);
        times.Drop((int)(next - done));
    }
}
