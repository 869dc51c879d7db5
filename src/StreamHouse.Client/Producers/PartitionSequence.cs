namespace StreamHouse.Client.Producers;

/// <summary>The producer identity of a partition, and the sequences of its batches under it. Guarded by its partition's lock.</summary>
internal sealed class PartitionSequence(ProducerOptions options, ProducerIdentity identity)
{
    private ProducerIdentity _identity = identity;
    private int _next;
    private long _nextNumber;

    // Whether the server has acknowledged a batch of this identity. A server accepts any first sequence of an unknown producer, as Kafka does. A
    // second batch on a new connection could overtake the first, which would then be rejected. So until then only one batch is in flight.
    private bool _isKnown;

    /// <summary>Whether the sequence has a gap, or the server rejected the identity. Nothing more can be sent under it.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>Whether several batches may be in flight.</summary>
    public bool MayPipeline => _isKnown || !options.Idempotent;

    /// <summary>Whether another batch may be sent while <paramref name="oldest"/> is in flight.</summary>
    /// <remarks>
    /// The server remembers a limited number of batches of a producer. The oldest unanswered one must stay among them, or its retry would be appended
    /// twice.
    /// </remarks>
    public bool MayFollow(ProducerBatch oldest) => MayPipeline && _nextNumber - oldest.Number < options.InFlightPerPartitionMax;

    /// <summary>Encodes a batch with the next sequence.</summary>
    /// <exception cref="Records.RecordFormatException">The codec's library is missing.</exception>
    public void Encode(ProducerBatch batch)
    {
        batch.Build(options.Compression, _identity, options.Idempotent ? _next : -1, isTransactional: options.TransactionalId is not null);

        // Sequences wrap from 2^31 - 1 to 0.
        _next = (int)(((long)_next + batch.RecordCount) & int.MaxValue);
        batch.Number = _nextNumber++;
    }

    /// <summary>Notes that the server has acknowledged a batch.</summary>
    public void Acknowledge() => _isKnown = true;

    /// <summary>Notes that an encoded batch is dropped, which leaves a gap.</summary>
    public void Break() => IsBroken |= options.Idempotent;

    /// <summary>Starts again if a new transaction has begun. All batches of the previous one have ended.</summary>
    public void Follow(OpenTransaction transaction)
    {
        if (transaction.Identity != _identity)
        {
            Renew(transaction.Identity);
        }
    }

    /// <summary>Starts again under a new identity.</summary>
    public void Renew(ProducerIdentity identity)
    {
        _identity = identity;
        _next = 0;
        IsBroken = false;
        _isKnown = false;
    }
}
