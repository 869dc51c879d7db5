namespace StreamHouse.Contracts.Groups;

/// <summary>Explains the errors of consumer groups to people.</summary>
public static class GroupErrors
{
    /// <summary>Says why a share group refuses a consumer.</summary>
    public const string IsShareGroup = "A share group has this id, so consumers cannot use it. Choose another group.";

    /// <summary>Creates the exception for an error. It tells which server coordinates the group.</summary>
    public static BrokerException Refuse(this IGroupCoordinator groups, string group, BrokerErrorCode error) =>
        new(error, groups.Explain(group, error)) { Partition = groups.ShardOf(group) };

    /// <summary>Says what happened and what to do.</summary>
    public static string MessageOf(BrokerErrorCode error) => error switch
    {
        BrokerErrorCode.RebalanceInProgress => "The group is rebalancing. Join again.",
        BrokerErrorCode.IllegalGeneration => "The group is in another generation. Join again.",
        BrokerErrorCode.UnknownMember => "The group has no such member. Join again without a member id.",
        BrokerErrorCode.FencedInstance => "Another member uses the same group.instance.id.",
        BrokerErrorCode.InconsistentGroupProtocol => "The group uses another assignment protocol.",
        BrokerErrorCode.InvalidGroupId => $"The group id is missing, has more than {GroupName.LengthMax} characters, or begins with the control character U+0001.",
        BrokerErrorCode.GroupNotEmpty => "The group has members. Stop them first.",
        BrokerErrorCode.OffsetsChanged => "The group has committed other offsets in the meantime, so nothing was changed. Preview a new reset.",
        BrokerErrorCode.GroupNotFound => "The group does not exist.",
        BrokerErrorCode.GroupSubscribedToTopic => "A member of the group subscribes to the topic.",
        BrokerErrorCode.OffsetMetadataTooLarge => "The offset's metadata text is too long. Groups:OffsetMetadataLengthMax sets the limit.",
        BrokerErrorCode.NotLeader => "Another server coordinates the group. Send the request there.",
        BrokerErrorCode.ShuttingDown => "The server is shutting down. Join again after the restart.",
        _ => $"The request failed: {error}.",
    };
}
