using StreamHouse.Raft.Replicas;

namespace StreamHouse.Raft;

/// <summary>Applies the rules about terms to each checked message, and passes it to the part that handles it.</summary>
internal readonly struct Inbox(Replica replica, Roles roles)
{
    private bool IsLoyal => roles.Leadership is not null || roles.Timer.IsLoyal;

    public StepResult Step(in Message message)
    {
        switch (message.Kind)
        {
            case MessageKind.PreVoteRequest or MessageKind.VoteRequest or MessageKind.TransferVoteRequest:
                return OnVoteRequest(message);
            case MessageKind.PreVoteGranted or MessageKind.VoteGranted or MessageKind.VoteRefused:
                OnVoteResponse(message);
                return StepResult.Accepted;
            case MessageKind.Append or MessageKind.Snapshot or MessageKind.Heartbeat or MessageKind.Quiesce or MessageKind.TakeOver
                or MessageKind.ReadResponse:
                return OnLeaderMessage(message);
            case MessageKind.LeaderWanted:
                FollowIfNewer(message.Term);
                roles.Wake();
                return StepResult.Accepted;
            default:
                FollowIfNewer(message.Term);
                return message.Term == replica.Term && message.Kind != MessageKind.NewerTerm ? OnFollowerMessage(message) : StepResult.Accepted;
        }
    }

    private StepResult OnFollowerMessage(in Message message)
    {
        if (roles.Leadership is null)
        {
            return StepResult.Accepted;
        }
        StepResult result = roles.Leadership.OnResponse(message);
        if (replica.IsQuiesced && !roles.Leadership.IsIdle)
        {
            roles.Wake();
        }
        return result;
    }

    private StepResult OnLeaderMessage(in Message message)
    {
        if (message.Term < replica.Term)
        {
            replica.Send(message.From, new Message { Kind = MessageKind.NewerTerm });
            return StepResult.Accepted;
        }
        if (message.Term == replica.Term && !replica.Leader.IsNone && replica.Leader != message.From)
        {
            return StepResult.Conflict;
        }
        if (message.Term > replica.Term || replica.Leader.IsNone)
        {
            roles.Follow(message.Term, message.From);
        }
        roles.Timer.OnLeaderHeard();
        replica.IsQuiesced = message.Kind == MessageKind.Quiesce && message.Index == replica.Log.LastIndex && !roles.Reads.ArePending;
        switch (message.Kind)
        {
            case MessageKind.Append:
                return roles.Follower.OnAppend(message);
            case MessageKind.Snapshot:
                return roles.Follower.OnSnapshot(message.Snapshot!);
            case MessageKind.ReadResponse:
                roles.Reads.OnResponse(message);
                return StepResult.Accepted;
            case MessageKind.TakeOver:
                roles.OnAskedToTakeOver();
                return roles.Follower.OnCommit(message);
            default:
                return roles.Follower.OnCommit(message);
        }
    }

    private StepResult OnVoteRequest(in Message request)
    {
        bool isPreVote = request.Kind == MessageKind.PreVoteRequest;
        if (request.From == replica.Leader && request.Term > replica.Term)
        {
            // The leader itself campaigns, so it has restarted or stepped down.
            roles.Follow(replica.Term, ReplicaId.None);
        }
        if (!IsLoyal)
        {
            LearnCommit(request, senderTerm: isPreVote ? request.Term - 1 : request.Term);
        }
        if (!replica.Membership.Contains(request.From) && roles.Election.CompareLog(request) <= 0)
        {
            roles.Election.Refuse(request);
            return StepResult.UnknownSender;
        }
        roles.Wake();
        if (IsLoyal && request.Kind != MessageKind.TransferVoteRequest)
        {
            return StepResult.Accepted;
        }
        if (isPreVote)
        {
            roles.Election.OnPreVoteRequest(request);
        }
        else if (request.Term < replica.Term)
        {
            roles.Election.Refuse(request);
        }
        else
        {
            FollowIfNewer(request.Term);
            roles.Election.OnVoteRequest(request);
        }
        return StepResult.Accepted;
    }

    private void OnVoteResponse(in Message response)
    {
        // A granted pre-vote names a term that has not begun. Its sender is in an earlier one.
        long senderTerm = response.Kind == MessageKind.PreVoteGranted ? response.Term - 1 : response.Term;
        FollowIfNewer(senderTerm);
        LearnCommit(response, senderTerm);
        if (response.Kind != MessageKind.VoteRefused)
        {
            roles.Election.OnGranted(response);
            roles.CountVotes();
        }
    }

    /// <summary>
    /// Takes the commit index from a message of an election. A leader may die when only some replicas know that a membership change is
    /// committed. Without this, the others could wait for votes of removed replicas, or never learn that they are voters.
    /// </summary>
    private void LearnCommit(in Message message, long senderTerm)
    {
        if (roles.Leadership is not null || message.Commit <= replica.Log.Commit || !replica.Log.Has(message.Commit, message.Hint))
        {
            return;
        }
        FollowIfNewer(senderTerm);
        replica.Log.CommitTo(message.Commit);
        if (replica.Role != Role.Follower && !roles.Election.MayCampaign)
        {
            roles.Follow(replica.Term, ReplicaId.None);
        }
    }

    private void FollowIfNewer(long term)
    {
        if (term > replica.Term)
        {
            roles.Follow(term, ReplicaId.None);
        }
    }
}
