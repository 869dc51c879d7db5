using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Broker.Transactions;

/// <summary>
/// Counts the claims with which each transaction of an id begins: those that arrive before its first write has ended. It predicts that number only
/// while it repeats, because a wait in vain costs more than a second write. Not thread-safe.
/// </summary>
internal sealed class ClaimHabit
{
    public const int RepeatsMin = 3;

    // After a wait in vain, this many transactions do not wait. The number doubles until a wait succeeds.
    private const int RestMin = 4;
    private const int RestMax = 256;

    private ProducerIdentity? _producer;
    private int _claims;
    private bool _isCounting;
    private int _usualClaims;
    private int _repeats;
    private int _rest;
    private int _nextRest = RestMin;

    /// <summary>Set by each claim. The owner clears it to find the ids that are no longer used.</summary>
    public bool IsUsed { get; set; }

    /// <summary>Whether more claims of the present transaction will probably arrive at once.</summary>
    public bool ExpectsMore => _isCounting && _rest == 0 && _repeats >= RepeatsMin && _claims < _usualClaims;

    /// <param name="producer">Its epoch changes with each transaction that claims partitions.</param>
    public void NoteClaim(ProducerIdentity producer)
    {
        if (_producer != producer)
        {
            _repeats = _claims == _usualClaims ? Math.Min(_repeats + 1, RepeatsMin) : 1;
            _rest = Math.Max(0, _rest - 1);
            (_producer, _usualClaims, _claims, _isCounting) = (producer, _claims, 0, true);
        }
        bool wasExpected = _claims > 0 && ExpectsMore;
        _claims += _isCounting ? 1 : 0;
        _nextRest = wasExpected && !ExpectsMore ? RestMin : _nextRest;
        IsUsed = true;
    }

    public void NoteWritten(ProducerIdentity producer) => _isCounting &= _producer != producer;

    public void NoteWaitInVain() => (_rest, _nextRest) = (_nextRest + 1, Math.Min(2 * _nextRest, RestMax));
}
