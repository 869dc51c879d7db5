using System.Net;

namespace StreamHouse.Services.Security.Limits;

/// <summary>Counts the open connections of a listener by address. One address cannot take the last places from the others. Thread-safe.</summary>
/// <param name="connectionsMax">The limit of all connections.</param>
/// <param name="perAddressMax">The limit of one address.</param>
internal sealed class ConnectionShares(int connectionsMax, int perAddressMax)
{
    private readonly Dictionary<IPAddress, int> _byMachine = [];
    private int _count;

    /// <summary>Number of open connections.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Counts a new connection, unless a limit is reached.</summary>
    public ConnectionRefusal TryOpen(IPAddress address)
    {
        IPAddress machine = address.Machine();
        lock (_byMachine)
        {
            // The last tenth is for addresses that have less than a hundredth.
            int here = _byMachine.GetValueOrDefault(machine);
            ConnectionRefusal refusal = _count >= connectionsMax ? ConnectionRefusal.Full
                : here >= perAddressMax ? ConnectionRefusal.AddressFull
                : _count >= connectionsMax - (connectionsMax / 10) && here > connectionsMax / 100 ? ConnectionRefusal.Reserved
                : ConnectionRefusal.None;
            if (refusal == ConnectionRefusal.None)
            {
                _byMachine[machine] = here + 1;
                _count++;
            }
            return refusal;
        }
    }

    /// <summary>Reverts <see cref="TryOpen"/>.</summary>
    public void Close(IPAddress address)
    {
        IPAddress machine = address.Machine();
        lock (_byMachine)
        {
            _count--;
            if (--_byMachine[machine] == 0)
            {
                _byMachine.Remove(machine);
            }
        }
    }
}

/// <summary>Why a connection is refused.</summary>
internal enum ConnectionRefusal
{
    None,

    /// <summary>The listener has reached its limit.</summary>
    Full,

    /// <summary>The address has reached its limit.</summary>
    AddressFull,

    /// <summary>The remaining places are kept for other addresses.</summary>
    Reserved,
}
