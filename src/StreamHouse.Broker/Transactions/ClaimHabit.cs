using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Broker.Transactions;

/// <summary>
/// Counts the claims with which each transaction of an id begins: those that arrive before its first write has ended. It predicts that number only
/// while it repeats, because a wait in vain costs more than a second write. Not thread-safe.
/// </summary>
internal sealed class ClaimHabit
{
    public const int RepeatsMin = 3;

    private ProducerIdentity? _producer;
    private int _claims;
    private bool _isCounting;
    private int _usualClaims;
    private int _repeats;

    /// <summary>Whether more claims of the present transaction will probably arrive at once.</summary>
    public bool ExpectsMore => _isCounting && _repeats >= RepeatsMin && _claims < _usualClaims;

    /// <param name="producer">Its epoch changes with each transaction that claims partitions.</param>
    public void NoteClaim(ProducerIdentity producer)
    {
        if (_producer != producer)
        {
            _repeats = _claims == _usualClaims ? Math.Min(_repeats + 1, RepeatsMin) : 1;
            (_producer, _usualClaims, _claims, _isCounting) = (producer, _claims, 0, true);
        }
        _claims += _isCounting ? 1 : 0;
    }

    public void NoteWritten(ProducerIdentity producer) => _isCounting &= _producer != producer;

    public void NoteWaitInVain() => _repeats = 0;
}
