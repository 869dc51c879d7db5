using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.Kafka;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>
/// The share sessions of a server. A session ends with the connection that has opened it, and then releases the records that it has
/// taken. Thread-safe.
/// </summary>
internal sealed class ShareSessions(IBroker broker, int sessionsMax)
{
    public const int PerConnectionMax = 64;

    private const int PartitionsMax = 1_000_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<Key, ShareSession> _sessions = [];
    private int _partitions;
    private ulong _opened;

    public int CountPartitions(string? group, string? member)
    {
        lock (_lock)
        {
            return _sessions.TryGetValue(new(group, member), out ShareSession? session) ? session.Partitions.Length : 0;
        }
    }

    /// <summary>Opens, continues or closes a session for a request. The caller must call <see cref="EndAsync"/>.</summary>
    /// <exception cref="PartRefusedException">The session is missing, has another epoch, or passes a limit. Nothing has changed.</exception>
    public ShareSession Begin(string group, string member, int epoch, KafkaClient client, NamedPartition[] added, TopicPartition[] forgotten)
    {
        lock (_lock)
        {
            ShareSession session = _sessions.TryGetValue(new(group, member), out ShareSession? known) ? known : new(group, member, NextNumber());
            if (epoch == ShareSession.OpenEpoch)
            {
                RequireRoom((session.Owner is not null || _sessions.Count < sessionsMax)
                    && (session.Owner == client || client.ShareSessions < PerConnectionMax));
                Change(session, [], added, []);
                Detach(session);
                (_sessions[new(group, member)], session.Owner) = (session, client);
                client.ShareSessions++;
            }
            else if (session.Owner is null)
            {
                throw new PartRefusedException(KafkaErrorCode.ShareSessionNotFound, "The member has no share session. Fetch with epoch 0.");
            }
            else if (epoch == ShareSession.CloseEpoch)
            {
                Detach(session);
            }
            else if (epoch != session.Epoch)
            {
                throw new PartRefusedException(KafkaErrorCode.InvalidShareSessionEpoch, $"The session expects epoch {session.Epoch}, not {epoch}.");
            }
            else if (forgotten.Length > 0 || !session.HasAll(added))
            {
                Change(session, session.Partitions, added, forgotten);
            }
            session.Epoch = epoch == ShareSession.CloseEpoch ? epoch : (epoch % int.MaxValue) + 1;
            session.Requests++;
            if (epoch == ShareSession.OpenEpoch)
            {
                session.OwnerClosed = Watch(session, client);
            }
            return session;
        }
    }

    /// <summary>Ends a request. The last request of an ended session releases the records, because an earlier release would miss its take.</summary>
    public Task EndAsync(ShareSession session)
    {
        lock (_lock)
        {
            if (--session.Requests > 0 || session.Owner is not null)
            {
                return Task.CompletedTask;
            }
            _sessions.Remove(new(session.Group, session.Member));
            _partitions -= session.Partitions.Length;
        }
        return ReleaseAsync(session);
    }

    private static void RequireRoom(bool hasRoom)
    {
        if (!hasRoom)
        {
            throw new PartRefusedException(
                KafkaErrorCode.ShareSessionLimitReached, "There are too many share sessions, or partitions in them. Close some, or add a server.");
        }
    }

    private static void Detach(ShareSession session)
    {
        session.OwnerClosed.Unregister();
        session.Owner?.ShareSessions -= 1;
        session.Owner = null;
    }

    private void Change(ShareSession session, SharePartition[] kept, NamedPartition[] added, TopicPartition[] forgotten)
    {
        // ExceptBy also drops a partition that is named again.
        SharePartition[] next = [.. kept.Concat(added.Select(static p => new SharePartition(p.Key))).ExceptBy(forgotten, static p => p.Key)];
        int all = _partitions - session.Partitions.Length + next.Length;
        RequireRoom(next.Length <= ShareChecks.EntriesMax && all <= PartitionsMax);
        (_partitions, session.Partitions) = (all, next);
    }

    private CancellationTokenRegistration Watch(ShareSession session, KafkaClient client) =>
        client.Closed.Register(() => Disconnect(session, client));

    private void Disconnect(ShareSession session, KafkaClient client)
    {
        lock (_lock)
        {
            if (session.Owner != client)
            {
                return;
            }
            Detach(session);
            session.Requests++;
        }
        _ = EndAsync(session);
    }

    private ulong NextNumber() => StableHash.Of(broker.Server.Incarnation.ToString()) + ++_opened;

    private async Task ReleaseAsync(ShareSession session)
    {
        await CurrentWork.MayBeLongAsync();
        SettlementKind kind = session.Epoch == ShareSession.CloseEpoch ? SettlementKind.Closed : SettlementKind.Disconnected;
        Settlement[] all = [.. session.TakenFrom.Keys.Select(partition => new Settlement(partition, session.Holder, kind, []))];

        // If this fails, the records return when their locks expire.
        Task released = broker.Queues.SettleAsync(session.Group, all, CancellationToken.None);
        await released.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private readonly record struct Key(string? Group, string? Member);
}
