using StreamHouse.Raft.Elections;
using StreamHouse.Raft.Following;
using StreamHouse.Raft.Leading;
using StreamHouse.Raft.Replicas;

namespace StreamHouse.Raft;

/// <summary>Moves a replica between terms and roles, and passes each message to the part that handles it.</summary>
internal sealed class Roles
{
    private readonly Replica _replica;
    private readonly ElectionTimer _timer;
    private readonly Election _election;
    private readonly Follower _follower;

    // The leader has asked this replica to take over. The request lasts so long, in case a membership change must be applied first.
    private int _takeOverTicks;

    public Roles(Replica replica, ulong seed)
    {
        _replica = replica;
        _timer = new ElectionTimer(replica.Options, seed ^ (replica.Id.Value * 0xD1342543DE82EF95), isRestart: replica.Term > 0);
        _election = new Election(replica, _timer);
        _follower = new Follower(replica);
        Reads = new OwnReads(replica, start: (long)(_timer.NextRandom() >> 2));
    }

    public OwnReads Reads { get; }

    /// <summary>Null unless the replica leads.</summary>
    public Leadership? Leadership { get; private set; }

    private bool IsLoyal => Leadership is not null || _timer.IsLoyal;

    public void Tick(int elapsedTicks)
    {
        if (Leadership is null)
        {
            _takeOverTicks = Math.Max(0, _takeOverTicks - 1);
            _timer.Tick(waitsForDisk: !_replica.VoteIsSynced);
            Reads.Tick();
            CampaignIfDue();
        }
        else if (!Leadership.Tick(elapsedTicks))
        {
            Follow(_replica.Term, ReplicaId.None);
        }
    }

    public void Wake()
    {
        if (_replica.IsQuiesced)
        {
            _replica.IsQuiesced = false;
            Leadership?.Wake();
        }
    }

    public void Campaign()
    {
        if (Leadership is null)
        {
            Wake();
            _timer.Expire();
            CampaignIfDue();
        }
    }

    public void ForgetLeader()
    {
        if (Leadership is null && !_replica.Leader.IsNone)
        {
            Follow(_replica.Term, ReplicaId.None);
            Campaign();
        }
    }

    public void OnApplied(Membership? membership)
    {
        if (membership is not null && Leadership?.ChangeMembership(membership) != true)
        {
            _replica.Membership = membership;
            if (_replica.Role != Role.Follower)
            {
                Follow(_replica.Term, ReplicaId.None);
            }
        }
        Leadership?.LeaveJointMembership();
    }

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
                Wake();
                return StepResult.Accepted;
            default:
                FollowIfNewer(message.Term);
                return message.Term == _replica.Term && message.Kind != MessageKind.NewerTerm ? OnFollowerMessage(message) : StepResult.Accepted;
        }
    }

    public void Flush()
    {
        if (_takeOverTicks > 0 && _election.MayCampaign)
        {
            StartVote(MessageKind.TransferVoteRequest);
        }
        _election.Flush();
        CountVotes();
        if (Leadership is null)
        {
            _follower.Flush();
            Reads.AskLeader();
        }
        else if (!_replica.IsQuiesced)
        {
            Leadership.Flush();
        }
    }

    private StepResult OnFollowerMessage(in Message message)
    {
        if (Leadership is null)
        {
            return StepResult.Accepted;
        }
        StepResult result = Leadership.OnResponse(message);
        if (_replica.IsQuiesced && !Leadership.IsIdle)
        {
            Wake();
        }
        return result;
    }

    private StepResult OnLeaderMessage(in Message message)
    {
        if (message.Term < _replica.Term)
        {
            _replica.Send(message.From, new Message { Kind = MessageKind.NewerTerm });
            return StepResult.Accepted;
        }
        if (message.Term == _replica.Term && !_replica.Leader.IsNone && _replica.Leader != message.From)
        {
            return StepResult.Conflict;
        }
        if (message.Term > _replica.Term || _replica.Leader.IsNone)
        {
            Follow(message.Term, message.From);
        }
        _timer.OnLeaderHeard();
        _replica.IsQuiesced = message.Kind == MessageKind.Quiesce && message.Index == _replica.Log.LastIndex && !Reads.ArePending;
        switch (message.Kind)
        {
            case MessageKind.Append:
                return _follower.OnAppend(message);
            case MessageKind.Snapshot:
                return _follower.OnSnapshot(message.Snapshot!);
            case MessageKind.ReadResponse:
                Reads.OnResponse(message);
                return StepResult.Accepted;
            default:
                _takeOverTicks = message.Kind == MessageKind.TakeOver ? _replica.Options.ElectionTicks : _takeOverTicks;
                return _follower.OnCommit(message);
        }
    }

    private StepResult OnVoteRequest(in Message request)
    {
        bool isPreVote = request.Kind == MessageKind.PreVoteRequest;
        if (request.From == _replica.Leader && request.Term > _replica.Term)
        {
            // The leader itself campaigns, so it has restarted or stepped down.
            Follow(_replica.Term, ReplicaId.None);
        }
        if (!IsLoyal)
        {
            LearnCommit(request, senderTerm: isPreVote ? request.Term - 1 : request.Term);
        }
        if (!_replica.Membership.Contains(request.From) && _election.CompareLog(request) <= 0)
        {
            _election.Refuse(request);
            return StepResult.UnknownSender;
        }
        Wake();
        if (IsLoyal && request.Kind != MessageKind.TransferVoteRequest)
        {
            return StepResult.Accepted;
        }
        if (isPreVote)
        {
            _election.OnPreVoteRequest(request);
        }
        else if (request.Term < _replica.Term)
        {
            _election.Refuse(request);
        }
        else
        {
            FollowIfNewer(request.Term);
            _election.OnVoteRequest(request);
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
            _election.OnGranted(response);
            CountVotes();
        }
    }

    /// <summary>
    /// Takes the commit index from a message of an election. A leader may die when only some replicas know that a membership change is
    /// committed. The others would then wait for votes of replicas that are gone, or never learn that they are voters.
    /// </summary>
    private void LearnCommit(in Message message, long senderTerm)
    {
        if (Leadership is not null || message.Commit <= _replica.Log.Commit || !_replica.Log.Has(message.Commit, message.Hint))
        {
            return;
        }
        FollowIfNewer(senderTerm);
        _replica.Log.CommitTo(message.Commit);
        if (_replica.Role != Role.Follower && !_election.MayCampaign)
        {
            Follow(_replica.Term, ReplicaId.None);
        }
    }

    private void CampaignIfDue()
    {
        bool isAlone = _replica.Role == Role.Follower && _replica.Membership.IsQuorum(_replica.Membership.BitOf(_replica.Id));
        if ((_timer.HasExpired || isAlone) && !_timer.IsBound && _election.MayCampaign)
        {
            _timer.OnLeaderLost();
            _election.StartPreVote();
            CountVotes();
        }
        else if (_timer.HasExpired && !_timer.IsLoyal && !_replica.Membership.IsVoter(_replica.Id))
        {
            _election.AskForLeader();
        }
    }

    private void CountVotes()
    {
        if (_election.IsWon)
        {
            _election.EndCampaign();
            (_replica.Role, _replica.Leader) = (Role.Leader, _replica.Id);
            Leadership = new Leadership(_replica, Reads);
        }
        else if (_election.IsPreVoteWon)
        {
            StartVote(MessageKind.VoteRequest);
        }
    }

    private void StartVote(MessageKind request)
    {
        Follow(_replica.Term + 1, ReplicaId.None);
        _election.StartVote(request);
    }

    private void FollowIfNewer(long term)
    {
        if (term > _replica.Term)
        {
            Follow(term, ReplicaId.None);
        }
    }

    private void Follow(long term, ReplicaId leader)
    {
        if (term > _replica.Term)
        {
            (_replica.Term, _replica.Vote, _takeOverTicks) = (term, ReplicaId.None, 0);
            _election.OnNewTerm();
            _follower.OnNewTerm();
        }
        if (_replica.Role != Role.Follower)
        {
            _timer.Restart();
        }
        (_replica.Role, _replica.Leader, _replica.IsQuiesced, Leadership) = (Role.Follower, leader, false, null);
        _election.EndCampaign();
        _timer.OnLeaderLost();
        Reads.AskAgain();
    }
}
