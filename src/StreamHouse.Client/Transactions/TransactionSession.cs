using StreamHouse.Client.Async;
using StreamHouse.Client.Producers;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Transactions;

/// <summary>Runs the transactions of a producer, one after the other. Thread-safe.</summary>
/// <remarks>
/// A commit first stops new records, then waits for all accepted ones. So each record belongs to exactly one transaction, and none can fail after
/// the decision. Every end changes the epoch, which also cuts off batches whose outcome is unknown.
/// </remarks>
internal sealed class TransactionSession
{
    private readonly AsyncLock _turn = new();
    private readonly ProducerCore _core;
    private readonly Func<Task> _flushAsync;
    private readonly CoordinatorCalls _calls;
    private readonly TransactionalIdentity _identity;
    private volatile Run? _current;

    /// <param name="core">The producer.</param>
    /// <param name="id">Its transactional id.</param>
    /// <param name="flushAsync">Waits until all accepted records have ended. It never fails.</param>
    public TransactionSession(ProducerCore core, string id, Func<Task> flushAsync)
    {
        _core = core;
        _flushAsync = flushAsync;
        _calls = new CoordinatorCalls(core, id);
        _identity = new TransactionalIdentity(_calls, id);
    }

    /// <summary>The stage of a transaction.</summary>
    internal enum Stage
    {
        Open,

        /// <summary>It takes no more records, and waits for the accepted ones.</summary>
        Flushing,

        /// <summary>The coordinator was asked to commit, and has not answered.</summary>
        Committing,

        Committed,
        Aborted,

        /// <summary>The caller no longer waits for the answer to the commit, or will never get one.</summary>
        Unknown,
    }

    /// <summary>Held while a record is accepted, so that the end of a transaction cannot overlook it.</summary>
    public Lock Sends { get; } = new();

    /// <summary>Throws unless a transaction takes records.</summary>
    public void AdmitRecord()
    {
        Run? run = _current;
        _identity.IsFence(run?.Records.Failure);
        _identity.ThrowIfFenced();
        if (run is not { Stage: Stage.Open })
        {
            throw new InvalidOperationException($"This producer writes only in transactions. Call {nameof(Producer.BeginTransactionAsync)} first.");
        }
        if (run.Records.Failure is not null)
        {
            throw run.Records.Refusal();
        }
        run.IsUsed = true;
    }

    public async Task InitAsync(CancellationToken ct)
    {
        using AsyncLock.Scope turn = await _turn.EnterScopeAsync(ct).OffContext();
        await PrepareAsync(ct).OffContext();
    }

    public async Task<Run> BeginAsync(CancellationToken ct)
    {
        using AsyncLock.Scope turn = await _turn.EnterScopeAsync(ct).OffContext();
        Run run = new(new OpenTransaction(await PrepareAsync(ct).OffContext()));
        _core.Transaction = run.Records;
        _current = run;
        return run;
    }

    /// <summary>Adds offsets to a transaction. Any failure means that it cannot commit.</summary>
    /// <param name="run">The transaction.</param>
    /// <param name="collect">Creates the request, and adds the actions to run after the commit.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task SendOffsetsAsync(Run run, Func<List<Action>, CommitTransactionOffsetsRequest> collect, CancellationToken ct)
    {
        using AsyncLock.Scope turn = await _turn.EnterScopeAsync(ct).OffContext();
        _identity.ThrowIfFenced();
        ThrowUnless(run.Stage == Stage.Open, run, "take offsets");
        try
        {
            if (collect(run.OnCommitted) is { Offsets.Count: > 0 } request)
            {
                run.IsUsed = true;
                await _calls.CommitOffsetsAsync(run.Records.Identity, request, ct).OffContext();
            }
        }
        catch (Exception e)
        {
            run.Records.Fail(e);
            _identity.IsFence(e);
            _identity.ThrowIfFenced();
            if (e is StreamHouseException)
            {
                throw OpenTransaction.Aborted("The offsets were not accepted, so the transaction cannot commit.", e);
            }
            throw;
        }
    }

    public async Task CommitAsync(Run run, CancellationToken ct)
    {
        using AsyncLock.Scope turn = await _turn.EnterScopeAsync(ct).OffContext();
        ThrowUnless(run.Stage is not (Stage.Aborted or Stage.Unknown), run, "commit");
        if (run.Stage == Stage.Committed)
        {
            return;
        }
        bool isRepeated = run.Stage == Stage.Committing;
        if (!isRepeated)
        {
            await FlushAsync(run, ct).OffContext();
            if (run.Records.Failure is { } failure)
            {
                await TryAbortAsync(run, ct).OffContext();
                _identity.ThrowIfFenced();
                throw OpenTransaction.Aborted("The transaction is aborted, because a part of it failed.", failure);
            }
        }
        try
        {
            run.Stage = Stage.Committing;
            await (run.IsUsed ? _identity.EndAsync(commits: true, ct) : Task.CompletedTask).OffContext();
        }
        catch (StreamHouseException e) when (e.IsRetriable || e.IsOutcomeUnknown || isRepeated)
        {
            run.Stage = e.IsRetriable ? Stage.Committing : Stage.Unknown;
            throw InDoubt(e);
        }
        catch (StreamHouseException e)
        {
            run.Stage = Stage.Aborted;
            await RenewAsync(ct).OffContext();
            _identity.ThrowIfFenced();
            throw OpenTransaction.Aborted("The transaction is aborted, because the server refused the commit.", e);
        }
        run.Stage = Stage.Committed;
        run.OnCommitted.ForEach(static action => action());
    }

    public async Task AbortAsync(Run run, CancellationToken ct)
    {
        using AsyncLock.Scope turn = await _turn.EnterScopeAsync(ct).OffContext();
        ThrowUnless(run.Stage is Stage.Open or Stage.Flushing or Stage.Aborted, run, "abort");
        if (run.Stage != Stage.Aborted)
        {
            await AbortInTurnAsync(run, ct).OffContext();
        }
    }

    /// <summary>Aborts a transaction unless it has ended, or may have committed. Never throws.</summary>
    /// <param name="run">The transaction; null for the present one.</param>
    public async Task CloseAsync(Run? run)
    {
        using AsyncLock.Scope turn = await _turn.EnterScopeAsync(CancellationToken.None).OffContext();
        run ??= _current;
        if (run?.Stage == Stage.Committing)
        {
            run.Stage = Stage.Unknown;
        }
        else if (run?.Stage is Stage.Open or Stage.Flushing)
        {
            await TryAbortAsync(run, CancellationToken.None).OffContext();
        }
    }

    private static void ThrowUnless(bool isAllowed, Run run, string verb)
    {
        if (!isAllowed)
        {
            throw new InvalidOperationException($"The transaction cannot {verb}, because " + run.Stage switch
            {
                Stage.Committed => "it is committed.",
                Stage.Aborted => "it is aborted.",
                Stage.Committing => $"it may have committed. Call {nameof(ProducerTransaction.CommitAsync)} again to find out.",
                Stage.Unknown => "it has ended with an unknown outcome.",
                _ => "it is ending.",
            });
        }
    }

    private static StreamHouseException InDoubt(StreamHouseException cause) => new(
        cause.Code, $"The transaction may or may not have committed. {cause.Message}", cause.IsRetriable, isOutcomeUnknown: true, cause);

    private Task<ProducerIdentity> PrepareAsync(CancellationToken ct) => _current?.Stage is Stage.Open or Stage.Flushing or Stage.Committing
        ? throw new InvalidOperationException("The producer has an unfinished transaction. Commit it, abort it or dispose of it first.")
        : _identity.PrepareAsync(ct);

    private async Task TryAbortAsync(Run run, CancellationToken ct)
    {
        try
        {
            await AbortInTurnAsync(run, ct).OffContext();
        }
        catch (StreamHouseException)
        {
            // The transaction never commits. The next one repeats the abort, or else the server's timeout ends it.
        }
    }

    private async Task AbortInTurnAsync(Run run, CancellationToken ct)
    {
        run.Records.Fail(new StreamHouseException(StreamHouseErrorCode.TransactionAborted, "The transaction was aborted."));
        await FlushAsync(run, ct).OffContext();
        run.Stage = Stage.Aborted;
        _identity.IsFence(run.Records.Failure);
        _identity.ThrowIfFenced();
        try
        {
            await (run.IsUsed ? _identity.EndAsync(commits: false, ct) : Task.CompletedTask).OffContext();
        }
        catch (StreamHouseException e) when (!e.IsRetriable)
        {
            await _identity.PrepareAsync(ct).OffContext();
        }
    }

    // Asks for a new identity at once. That ends the transaction on the server, and shows whether the cause is a timeout or a newer producer.
    private async Task RenewAsync(CancellationToken ct)
    {
        try
        {
            await _identity.PrepareAsync(ct).OffContext();
        }
        catch (StreamHouseException)
        {
            // The next transaction asks again.
        }
    }

    private async Task FlushAsync(Run run, CancellationToken ct)
    {
        lock (Sends)
        {
            run.Stage = Stage.Flushing;
        }
        await Waits.UntilAsync(_flushAsync(), ct).OffContext();

        // The transaction reports its failures. A flush in the next one must not report them again.
        _core.Failures.Take();
    }

    /// <summary>The state of one transaction.</summary>
    internal sealed class Run(OpenTransaction records)
    {
        private volatile Stage _stage;

        public OpenTransaction Records => records;

        public Stage Stage
        {
            get => _stage;
            set => _stage = value;
        }

        /// <summary>Whether the server may have received a request of the transaction.</summary>
        public bool IsUsed { get; set; }

        /// <summary>The actions to run after the commit.</summary>
        public List<Action> OnCommitted { get; } = [];
    }
}
