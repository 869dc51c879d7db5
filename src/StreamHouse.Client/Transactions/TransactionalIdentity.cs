using StreamHouse.Client.Producers;

namespace StreamHouse.Client.Transactions;

/// <summary>
/// A producer's hold on its transactional id: the identity for its next transaction, and what the coordinator must hear before that can begin. For
/// one caller at a time, except for <see cref="ThrowIfFenced"/>.
/// </summary>
internal sealed class TransactionalIdentity(CoordinatorCalls calls, string id)
{
    private ProducerIdentity? _identity;
    private bool _needsInit = true;

    // Whether the last transaction commits. Null once the coordinator has answered.
    private bool? _unanswered;
    private volatile StreamHouseException? _fence;

    /// <summary>Returns an identity that no transaction has used. Finishes the last transaction first, if its end got no answer.</summary>
    public async Task<ProducerIdentity> PrepareAsync(CancellationToken ct)
    {
        ThrowIfFenced();
        if (_unanswered is { } commits)
        {
            try
            {
                await EndAsync(commits, ct);
            }
            catch (StreamHouseException e) when (!e.IsRetriable)
            {
                // The caller has already heard that the outcome is unknown. A new identity aborts whatever is left.
                ThrowIfFenced();
            }
        }
        if (_needsInit)
        {
            try
            {
                _identity = await calls.InitAsync(_identity, ct);
            }
            catch (StreamHouseException e) when (IsFence(e))
            {
                ThrowIfFenced();
            }
            _needsInit = false;
        }
        return _identity!.Value;
    }

    /// <summary>Commits or aborts. After a retriable error or a cancellation, <see cref="PrepareAsync"/> repeats the request.</summary>
    public async Task EndAsync(bool commits, CancellationToken ct)
    {
        _unanswered = commits;
        try
        {
            _identity = await calls.EndAsync(_identity!.Value, commits, ct);
            _unanswered = null;
        }
        catch (StreamHouseException e) when (!e.IsRetriable)
        {
            (_unanswered, _needsInit) = (null, true);
            IsFence(e);
            throw;
        }
    }

    /// <summary>Whether an error says that a newer producer has the id. If so, it is remembered for good.</summary>
    public bool IsFence(Exception? error)
    {
        if (error is not StreamHouseException { Code: StreamHouseErrorCode.ProducerFenced } fence)
        {
            return false;
        }
        _fence ??= fence;
        return true;
    }

    /// <exception cref="StreamHouseException"><see cref="StreamHouseErrorCode.ProducerFenced"/>.</exception>
    public void ThrowIfFenced()
    {
        if (_fence is { } fence)
        {
            throw new StreamHouseException(
                StreamHouseErrorCode.ProducerFenced,
                $"A newer producer has taken the transactional id '{id}'. Close this one. Give each running instance an id of its own.",
                inner: fence);
        }
    }
}
