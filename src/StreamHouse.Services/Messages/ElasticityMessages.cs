using StreamHouse.Contracts.Elasticity;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Services.Messages;

/// <summary>Converts loads, plans and waiting children to messages. The protocol's actions have the broker's numbers.</summary>
internal static class ElasticityMessages
{
    public static DescribeLoadsResponse Of(LoadReport report) => new()
    {
        HotBytesPerSecond = report.HotBytesPerSecond,
        Agents = { report.Agents.Select(Of) },
        Partitions = { report.Partitions.Select(Of) },
    };

    public static PlanBalanceResponse Of(BalanceReport report) => new()
    {
        IsOn = report.IsOn, Summary = report.Summary, Planned = { report.Planned.Select(Of) }, Made = { report.Made.Select(Of) },
    };

    public static WaitingPartition Of(WaitingChild child)
    {
        WaitingPartition message = new() { Topic = child.Topic, Partition = child.Partition, Parent = child.Parent };
        if (child.SplitOffset is { } offset)
        {
            message.SplitOffset = offset;
        }
        return message;
    }

    private static DescribeLoadsResponse.Types.AgentEntry Of(AgentLoad load) => new()
    {
        Agent = load.Agent,
        BytesPerSecond = load.BytesPerSecond,
        FollowedBytesPerSecond = load.FollowedBytesPerSecond,
        WeightedBytesPerSecond = load.WeightedBytesPerSecond,
        ReportedMs = load.ReportedAt.ToUnixTimeMilliseconds(),
    };

    private static DescribeLoadsResponse.Types.PartitionEntry Of(PartitionLoad load)
    {
        DescribeLoadsResponse.Types.PartitionEntry message = new()
        {
            Topic = load.Partition.Topic, Partition = load.Partition.Partition, Agent = load.Agent, BytesPerSecond = load.BytesPerSecond,
        };
        if (load.HotSince is { } since)
        {
            message.HotSinceMs = since.ToUnixTimeMilliseconds();
        }
        if (load.LargestKeyShare is { } share)
        {
            message.LargestKeyShare = share;
        }
        return message;
    }

    private static BalanceStep Of(BalanceMove move)
    {
        BalanceStep message = new()
        {
            Action = (BalanceStep.Types.Action)move.Action,
            Topic = move.Partition.Topic,
            Partition = move.Partition.Partition,
            FromAgent = move.From,
            ToAgent = move.To ?? "",
            BytesPerSecond = move.BytesPerSecond,
            Reason = move.Reason,
        };
        if (move.At is { } at)
        {
            message.MadeMs = at.ToUnixTimeMilliseconds();
        }
        return message;
    }
}
