using StreamHouse.Broker.Monitoring;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Inspection;

public sealed class LagHistoryTests
{
    private static readonly TopicId Orders = new(Guid.NewGuid()), Secret = new(Guid.NewGuid());

    [Fact]
    public void Only_the_newest_samples_are_kept_in_order()
    {
        LagHistory history = new(seriesMax: 10);
        for (int i = 0; i < LagHistory.SamplesMax + 50; i++)
        {
            Add(history, At(i), [Lag("g", Orders, 0, i), Lag("g", Orders, 1, 1000)]);
        }

        LagSamples read = history.Read("g", [new(Orders, 0)], _ => true);

        long[] newest = [.. Enumerable.Range(50, LagHistory.SamplesMax).Select(i => (long)i)];
        read.TimesMs.ShouldBe(newest);
        read.Partitions[0].ShouldBe(newest);
        read.Total.ShouldBe(newest.Select(lag => lag + 1000));
    }

    [Fact]
    public void Above_the_limit_the_highest_peaks_stay_and_the_total_is_still_whole()
    {
        LagHistory history = new(seriesMax: 2);
        Add(history, At(1), [Lag("g", Orders, 0, 100), Lag("g", Orders, 1, 2), Lag("g", Orders, 2, 1)]);
        Add(history, At(2), [Lag("g", Orders, 0, 0), Lag("g", Orders, 1, 2), Lag("g", Orders, 2, 7)]);

        LagSamples read = history.Read("g", [new(Orders, 0), new(Orders, 1), new(Orders, 2)], _ => true);

        read.Partitions.Select(series => string.Join(' ', series)).ShouldBe(["100 0", "-1 -1", "-1 7"]);
        read.Total.ShouldBe([103, 9]);
    }

    [Fact]
    public void Total_counts_only_the_chosen_topics_of_the_group()
    {
        LagHistory history = new(seriesMax: 10);
        Add(history, At(1), [Lag("g", Orders, 0, 1), Lag("g", Secret, 0, 10), Lag("other", Orders, 0, 100)]);

        history.Read("g", [], topic => topic == Orders).Total.ShouldBe([1]);
    }

    [Fact]
    public void Group_that_is_deleted_and_used_again_starts_a_new_history()
    {
        LagHistory history = new(seriesMax: 10);
        Add(history, At(1), [Lag("g", Orders, 0, 5)]);
        Add(history, At(2), []);
        history.Read("g", [], _ => true).TimesMs.ShouldBeEmpty();
        Add(history, At(3), [Lag("g", Orders, 0, 7)]);

        history.Read("g", [], _ => true).TimesMs.ShouldBe([3]);
    }

    private static DateTimeOffset At(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(ms);

    // Each group is a page of its own.
    private static void Add(LagHistory history, DateTimeOffset time, MeasuredLag[] measured) =>
        history.Add(time, measured.GroupBy(m => m.Group).Aggregate(LagHistory.Sample.Empty, (sample, page) => history.Extend(sample, [.. page])));

    private static MeasuredLag Lag(string group, TopicId topic, int partition, long lag) => new(group, new(topic, partition), lag);
}
