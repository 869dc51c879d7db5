using Riok.Mapperly.Abstractions;
using StreamHouse.Client;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.Services.Messages;

// Mirrors and regions.
internal static partial class AnswerMessages
{
    public static partial V1.DescribeMirrorsResponse ToMessage(this MirrorsInfo source);

    public static partial V1.ResetMirrorResponse ToResetMessage(this MirrorRestartInfo source);

    public static partial V1.FailBackMirrorResponse ToFailbackMessage(this MirrorRestartInfo source);

    [MapProperty("CopiesAcls", "Acls")]
    [MapProperty("Lag.TotalSeconds", "LagSeconds")]
    public static partial V1.MirroredTopic ToMessage(this MirrorInfo source);

    [MapProperty("Lag.TotalSeconds", "LagSeconds")]
    private static partial V1.MergedRegion ToMessage(RegionLinkInfo source);

    [MapProperty("Lag.TotalSeconds", "LagSeconds")]
    private static partial V1.CopiedPartition ToMessage(MirrorPartitionInfo source);
}
