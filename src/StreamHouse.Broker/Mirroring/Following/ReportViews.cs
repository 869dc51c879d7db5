using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Metadata;
using StreamHouse.Client;

namespace StreamHouse.Broker.Mirroring.Following;

/// <summary>Turns the reports of leaders into what operators see.</summary>
internal static class ReportViews
{
    // An idle partition hears from its source once in each long fetch.
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan SilenceMin = TimeSpan.FromSeconds(15);

    /// <summary>Moves the times of stored reports to this server's clock. If that is ahead of the others, all reports would look old.</summary>
    public static IEnumerable<LinkReport> OnOwnClock(IEnumerable<LinkReport> stored, TimeProvider clock)
    {
        TimeSpan lead = TrustedClock.Of(clock).ReadLead();
        return stored.Select(report => report with { CompleteAt = report.CompleteAt + lead, ReportedAt = report.ReportedAt + lead });
    }

    /// <param name="report">The report.</param>
    /// <param name="now">The time.</param>
    /// <param name="interval">The time between two reports of a living leader.</param>
    public static MirrorPartitionInfo Show(LinkReport report, DateTimeOffset now, TimeSpan interval)
    {
        bool isSilent = !Follower.IsStop(report.State) && now - report.ReportedAt > SilenceMin + (2 * interval);
        bool isCopying = report.State == MirroringState.Copying && !isSilent;
        TimeSpan lag = (isCopying ? report.ReportedAt : now) - report.CompleteAt;
        bool hasAll = lag < TimeSpan.Zero || (isCopying && lag < Quiet && report.Offset >= report.SourceOffset);
        return Of(report.Lease.Partition.Partition, isSilent ? MirroringState.Waiting : report.State, report.Offset, report.SourceOffset) with
        {
            Lag = hasAll ? TimeSpan.Zero : TimeSpan.FromMilliseconds(Math.Round(lag.TotalMilliseconds)),
            Problem = isSilent ? "The partition's leader in this cluster does not report." : report.Problem,
        };
    }

    /// <summary>What only the source has is lag, or stray after a promotion. A source offset of -1 is unknown.</summary>
    public static MirrorPartitionInfo Of(int partition, MirroringState state, long offset, long sourceOffset)
    {
        long ahead = Math.Max(0, sourceOffset - offset);
        long stray = state == MirroringState.Promoted ? ahead : 0;
        return new(partition, state, offset, sourceOffset < 0 ? null : sourceOffset, ahead - stray, TimeSpan.Zero, stray, Problem: null);
    }

    /// <summary>The partition that speaks for the whole.</summary>
    public static MirrorPartitionInfo Worst(IReadOnlyList<MirrorPartitionInfo> partitions) =>
        partitions.MaxBy(static p => (p.State == MirroringState.Promoted ? -1 : (int)p.State, p.Problem is not null))!;

    /// <summary>The problem of the worst partition. It names the partition, unless all have it.</summary>
    public static string? ProblemOf(IReadOnlyList<MirrorPartitionInfo> partitions) => Worst(partitions) is { Problem: { } problem } worst
        ? partitions.All(p => p.Problem == problem) ? problem : $"Partition {worst.Partition}: {problem}"
        : null;
}
