using System.Runtime.InteropServices;
using StreamHouse.Raft.Logs;

namespace StreamHouse.Raft.Replicas;

/// <summary>The state that all roles share, and the outbox for their messages.</summary>
internal sealed class Replica
{
    private List<Message>? _outbox;

    // Set while a Ready is being filled: most messages are made then, and go straight into it.
    private Ready? _filling;

    public Replica(ReplicaId id, RaftOptions options, StoredState stored)
    {
        (Id, Options, Term, Vote) = (id, options, stored.HardState.Term, stored.HardState.Vote);
        Log = new RaftLog(stored);
        Membership = Log.MembershipAt(Log.Applied);
    }

    public ReplicaId Id { get; }

    public RaftOptions Options { get; }

    public RaftLog Log { get; }

    public Membership Membership { get; set; }

    public long Term { get; set; }

    public ReplicaId Vote { get; set; }

    public ReplicaId Leader { get; set; }

    public Role Role { get; set; }

    public bool IsQuiesced { get; set; }

    public bool VoteIsSynced => Log.Writes.Synced.Term == Term && Log.Writes.Synced.Vote == Vote;

    /// <summary>Sends a message, in the present term unless it names another.</summary>
    public void Send(ReplicaId to, in Message message) =>
        (_filling?.Outbox ?? (_outbox ??= [])).Add(
            message with { ClusterId = Options.ClusterId, From = Id, To = to, Term = message.Term == 0 ? Term : message.Term });

    public void BeginFilling(Ready ready)
    {
        ready.Outbox.AddRange(CollectionsMarshal.AsSpan(_outbox));
        _outbox?.Clear();
        _filling = ready;
    }

    public void EndFilling()
    {
        _filling = null;
        if (IsQuiesced)
        {
            _outbox = null;
            Log.Entries.Trim();
            Log.Writes.Trim();
        }
    }
}
