namespace StreamHouse.Broker.Compaction.Spilling;

/// <summary>A pass cannot use its scratch file. Passes without one can still compact the partition.</summary>
internal sealed class SpillException(string message, Exception? cause = null) : IOException(message, cause);
