using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Records;

namespace StreamHouse.Broker.Groups;

/// <summary>A member of a group. Guarded by the group's lock.</summary>
internal sealed class Member(string id, string? instanceId, string group)
{
    // A rough estimate for the objects of one member, so that members without metadata count too. It includes the group's id, which can be long.
    private readonly long _ownBytes = 1024 + (sizeof(char) * (long)group.Length);

    /// <summary>Changes only when another client takes over the static member.</summary>
    public string Id { get; set; } = id;

    public string? InstanceId { get; } = instanceId;

    public string ClientId { get; private set; } = "";

    public string ClientHost { get; private set; } = "";

    public TimeSpan SessionTimeout { get; private set; }

    public TimeSpan RebalanceTimeout { get; private set; }

    public IReadOnlyList<GroupProtocol> Protocols { get; private set; } = [];

    public ReadOnlyMemory<byte> Assignment { get; set; }

    /// <summary>True until the member has been part of a generation.</summary>
    public bool IsNew { get; set; } = true;

    /// <summary>True if a client knows the member id and may come back with it.</summary>
    public bool IsKnown { get; set; }

    /// <summary>True if the member has asked for its assignment in the current generation.</summary>
    public bool HasSynced { get; set; }

    /// <summary>When the session expires, as a timestamp of the clock.</summary>
    public long Due { get; set; }

    /// <summary>The call that waits for the next generation.</summary>
    public TaskCompletionSource<JoinResult>? Join { get; set; }

    /// <summary>The call that waits for the leader's assignments.</summary>
    public TaskCompletionSource<SyncResult>? Sync { get; set; }

    /// <summary>
    /// True if the session cannot expire, because the member waits for an answer and so cannot send heartbeats. New members can expire: their client
    /// may have disconnected unnoticed.
    /// </summary>
    public bool IsExempt => !IsNew && (Join is not null || Sync is not null);

    /// <summary>Memory used by the member, in bytes.</summary>
    public long Bytes => BytesWith(Protocols) + Assignment.Length;

    /// <summary>Memory used by the member with these protocols and without an assignment, in bytes.</summary>
    public long BytesWith(IReadOnlyList<GroupProtocol> protocols)
    {
        long bytes = _ownBytes;
        foreach (GroupProtocol protocol in protocols)
        {
            bytes += 64 + (2L * protocol.Name.Length) + protocol.Metadata.Length;
        }
        return bytes;
    }

    public void Update(JoinRequest request, IReadOnlyList<GroupProtocol> protocols)
    {
        ClientId = GroupName.Shorten(request.ClientId);
        ClientHost = GroupName.Shorten(request.ClientHost);
        SessionTimeout = request.SessionTimeout;
        RebalanceTimeout = request.RebalanceTimeout;
        Protocols = protocols;
    }

    public bool Supports(string protocol)
    {
        foreach (GroupProtocol supported in Protocols)
        {
            if (supported.Name == protocol)
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>Whether these protocols equal the member's current ones.</summary>
    public bool Matches(IReadOnlyList<GroupProtocol> protocols)
    {
        if (protocols.Count != Protocols.Count)
        {
            return false;
        }
        for (int i = 0; i < protocols.Count; i++)
        {
            if (protocols[i].Name != Protocols[i].Name || !protocols[i].Metadata.Span.SequenceEqual(Protocols[i].Metadata.Span))
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>
    /// Whether these protocols ask for the same topics as the member's current ones. The partitions that a consumer claims to own are ignored,
    /// because it owns none after a restart.
    /// </summary>
    public bool WantsAlike(IReadOnlyList<GroupProtocol> protocols, string protocolType)
    {
        if (protocols.Count != Protocols.Count)
        {
            return false;
        }
        for (int i = 0; i < protocols.Count; i++)
        {
            bool isSame = protocols[i].Metadata.Span.SequenceEqual(Protocols[i].Metadata.Span)
                || (protocolType == ConsumerProtocol.ProtocolType
                    && ConsumerProtocol.ReadSubscription(protocols[i].Metadata.Span) is { } now
                    && ConsumerProtocol.ReadSubscription(Protocols[i].Metadata.Span) is { } before
                    && now.ToHashSet(StringComparer.Ordinal).SetEquals(before));
            if (protocols[i].Name != Protocols[i].Name || !isSame)
            {
                return false;
            }
        }
        return true;
    }

    public ReadOnlyMemory<byte> MetadataOf(string? protocol)
    {
        foreach (GroupProtocol supported in Protocols)
        {
            if (supported.Name == protocol)
            {
                return supported.Metadata;
            }
        }
        return default;
    }

    /// <summary>Fails all waiting calls of this member.</summary>
    public void Refuse(BrokerErrorCode error, string message)
    {
        RefuseJoin(error, message);
        RefuseSync(error, message);
    }

    public void RefuseJoin(BrokerErrorCode error, string message)
    {
        Join?.TrySetResult(new JoinResult { Error = error, Message = message, MemberId = Id });
        Join = null;
    }

    public void RefuseSync(BrokerErrorCode error, string message)
    {
        Sync?.TrySetResult(new SyncResult { Error = error, Message = message });
        Sync = null;
    }
}
