using StreamHouse.Raft.Logs;

namespace StreamHouse.Raft.Replicas;

/// <summary>Refuses messages that are not for this replica, or that no correct replica sends.</summary>
internal static class MessageCheck
{
    // Leaves room for additions without an overflow.
    private const long NumberMax = long.MaxValue / 2;

    public static StepResult Check(in Message message, Replica replica)
    {
        if (message.ClusterId != replica.Options.ClusterId)
        {
            return StepResult.WrongCluster;
        }
        if (message.To != replica.Id)
        {
            return StepResult.WrongReceiver;
        }
        if (message.From.IsNone || message.From == replica.Id || message.Kind is < MessageKind.PreVoteRequest or > MessageKind.LeaderWanted
            || (ulong)(message.Term | message.Index | message.LogTerm | message.Commit | message.Hint | message.Sequence) > NumberMax
            || message.LogTerm > message.Term)
        {
            return StepResult.Malformed;
        }
        return message.Kind switch
        {
            MessageKind.Append => CheckEntries(message, replica.Options),
            MessageKind.Snapshot => IsSound(message.Snapshot, message.Term) ? StepResult.Accepted : StepResult.Malformed,
            MessageKind.Heartbeat or MessageKind.Quiesce or MessageKind.TakeOver =>
                message.Commit <= message.Index ? StepResult.Accepted : StepResult.Malformed,

            // A replica that is behind may not know its leader or a candidate yet. But responses only come from members.
            MessageKind.ReadResponse or MessageKind.PreVoteRequest or MessageKind.VoteRequest or MessageKind.TransferVoteRequest =>
                StepResult.Accepted,
            _ => replica.Membership.Contains(message.From) ? StepResult.Accepted : StepResult.UnknownSender,
        };
    }

    private static bool IsSound(Snapshot? snapshot, long term) =>
        snapshot is { Index: > 0 and <= NumberMax, Term: > 0, Membership.HasVoters: true, IsIntact: true } && snapshot.Term <= term;

    private static StepResult CheckEntries(in Message message, RaftOptions options)
    {
        (long index, long term) = (message.Index, Math.Max(1, message.LogTerm));
        foreach (ref readonly Entry entry in message.Entries.Span)
        {
            if (entry.Kind != EntryKind.Membership && entry.Data.Length > options.EntryBytesMax)
            {
                return StepResult.EntryTooLarge;
            }
            if (entry.Index != ++index || entry.Term < term || entry.Term > message.Term || !StoredStateCheck.IsSound(entry))
            {
                return StepResult.Malformed;
            }
            term = entry.Term;
        }
        return StepResult.Accepted;
    }
}
