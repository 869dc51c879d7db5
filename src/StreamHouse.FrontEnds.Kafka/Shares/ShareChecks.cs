using System.Diagnostics.CodeAnalysis;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>The checks that the APIs of share groups have in common. Each throws <see cref="BrokerException"/>.</summary>
internal static class ShareChecks
{
    /// <summary>The most topics and partitions of one request or session.</summary>
    public const int EntriesMax = 100_000;

    /// <summary>The most acknowledgement types of one request.</summary>
    public const int TypesMax = 1_000_000;

    private const int MemberIdLengthMax = 36;

    /// <summary>Checks a member's right and its ids, in Kafka's order.</summary>
    public static void AdmitMember(Caller caller, [NotNull] string? group, [NotNull] string? member)
    {
        Require(group is not null, "The group id is missing.");
        caller.Demand(RightTo.UseQueue, group);
        Require(group.Length > 0, "The group id is empty.");
        Require(member is { Length: > 0 and <= MemberIdLengthMax }, "A member id must have 1 to 36 characters.");
        GroupName.ThrowIfInvalid(group);
    }

    public static void Require([DoesNotReturnIf(false)] bool isValid, string message)
    {
        if (!isValid)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, message);
        }
    }

    public static void RequireFew(long entries, long types = 0) => Require(
        entries <= EntriesMax && types <= TypesMax, "A request can have 100,000 topics and partitions, and 1,000,000 acknowledgements. Divide it.");

    /// <summary>Refuses a whole change of offsets unless the group is an empty share group. The store checks that again for each topic.</summary>
    /// <exception cref="PartRefusedException">It has the coordinator's error.</exception>
    public static async Task RequireEmptyAsync(IBroker broker, string group, bool mayBeNew, CancellationToken ct)
    {
        try
        {
            GroupName.ThrowIfInvalid(group);
            GroupDescription found = await broker.Groups.DescribeAsync(group, ct);
            if (found.Type != GroupType.Share && !(mayBeNew && found.State == GroupState.Dead))
            {
                throw NoShareGroup(found);
            }
            if (found.Members.Count > 0)
            {
                throw new BrokerException(BrokerErrorCode.GroupNotEmpty, GroupErrors.MessageOf(BrokerErrorCode.GroupNotEmpty));
            }
        }
        catch (BrokerException e)
        {
            throw new PartRefusedException(KafkaErrors.OfGroup(e.Code), e.Message);
        }
    }

    public static BrokerException NoShareGroup(GroupDescription found) =>
        new(BrokerErrorCode.GroupNotFound, found.State == GroupState.Dead ? "The group does not exist." : "The group is a consumer group.");
}
