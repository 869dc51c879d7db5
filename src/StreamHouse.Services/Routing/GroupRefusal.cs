using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Services.Routing;

/// <summary>Refuses requests for consumer groups, with messages that are more precise than <see cref="GroupErrors"/>.</summary>
internal static class GroupRefusal
{
    /// <summary>Creates the exception for an error. It tells which server coordinates the group.</summary>
    public static BrokerException Refuse(this IGroupCoordinator groups, string group, BrokerErrorCode error, string message) =>
        new(error, message) { Partition = groups.ShardOf(group) };
}
