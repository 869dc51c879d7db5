namespace StreamHouse.Tests.NodeLogs;

public sealed class NodeLogHintTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(300)]
    public void An_idle_log_writes_its_hints_on_request_and_then_rests(int groups)
    {
        LogRig rig = WithUnwrittenHints(groups);

        rig.Log.WriteHints();
        rig.FallIdle();
        rig.FallIdle();

        ShouldHaveHints(rig, groups);
        rig.Device.Journal.Clear();
        rig.FallIdle();
        rig.Device.Journal.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(300)] // More than one block holds.
    public void A_stop_writes_the_requested_hints(int groups)
    {
        LogRig rig = WithUnwrittenHints(groups);

        rig.Log.WriteHints();
        Task stopped = rig.Log.DisposeAsync().AsTask();
        rig.Device.Pump();

        stopped.IsCompletedSuccessfully.ShouldBeTrue();
        ShouldHaveHints(rig, groups);
    }

    [Fact]
    public void An_idle_log_writes_the_hint_of_a_deleted_topic_by_itself()
    {
        LogRig rig = new LogRig().Open();

        rig.Log.MarkTiered(1, long.MaxValue);
        rig.FallIdle();
        rig.FallIdle();

        using ScanResult scan = new(rig.Device.Copy());
        scan.Hints.ShouldBe([(1L, long.MaxValue)]);
    }

    private static LogRig WithUnwrittenHints(int groups)
    {
        LogRig rig = new LogRig().Open();
        for (int group = 1; group <= groups; group++)
        {
            rig.Log.MarkTiered(group, 5);
        }
        rig.FallIdle();
        ShouldHaveHints(rig, 0);
        return rig;
    }

    private static void ShouldHaveHints(LogRig rig, int groups)
    {
        using ScanResult scan = new(rig.Device.Copy());
        scan.Hints.Count.ShouldBe(groups);
        scan.Hints.Order().ShouldBe(Enumerable.Range(1, groups).Select(group => ((long)group, 5L)));
    }
}
