using StreamHouse.Client.Values;

namespace StreamHouse.Client.Handlers;

/// <summary>The handlers that one group has for one topic. They share a member of the group, so a key keeps its order across types.</summary>
internal sealed class HandlerSet(string topic, string group)
{
    private static readonly HandlerOptions Defaults = new();

    private readonly List<(NamedType Type, Func<IRecordSerializer, TimeProvider, HandlerRoute> Bind)> _handlers = [];

    public string Topic => topic;

    public string Group => group;

    public bool IsQueue { get; init; }

    /// <summary>The largest batch of any handler.</summary>
    public int BatchSize { get; private set; } = 1;

    /// <summary>Whether any handler takes its records one by one.</summary>
    public bool HasSingles { get; private set; }

    /// <summary>A consumer that skips other types usually meets very many. After each start, their wait would hold up its keys.</summary>
    public TimeSpan UnknownTypeWait =>
        Shared.UnknownTypeWait ?? (IsQueue ? UnknownTypes.DefaultWait : Shared.SkipOtherTypes ? TimeSpan.Zero : UnknownTypes.ConsumerWait);

    /// <summary>The options that belong to the member, and those for records that no handler takes.</summary>
    public HandlerOptions Shared { get; } = new();

    /// <exception cref="InvalidOperationException">The type has a handler already, or the options contradict those of another handler.</exception>
    public void Add<T>(Type handler, HandlerOptions options)
    {
        NamedType type = NamedType.Of(typeof(T));
        if (_handlers.Exists(other => other.Type.Name == type.Name || other.Type.Names.Any(type.HasName)))
        {
            throw new InvalidOperationException(
                $"The group {group} has a handler of {topic} for {type.Name ?? "any type"} already. A record goes to one handler of a group, "
                + "so use another group. If two classes only share their name, give each its own [RecordType].");
        }
        Shared.Parallelism = Agreed(o => o.Parallelism, nameof(options.Parallelism));
        Shared.CommitInterval = Agreed(o => o.CommitInterval, nameof(options.CommitInterval));
        Shared.StopTimeout = Agreed(o => o.StopTimeout, nameof(options.StopTimeout));
        Shared.Consumer = Agreed(o => o.Consumer, nameof(options.Consumer));
        Shared.DeadLetterTopic = Agreed(o => o.DeadLetterTopic, nameof(options.DeadLetterTopic));
        Shared.UnknownTypeWait = Agreed(o => o.UnknownTypeWait, nameof(options.UnknownTypeWait));
        Shared.DelayMax = Agreed(o => o.DelayMax, nameof(options.DelayMax));
        Shared.BatchHeader ??= options.BatchHeader;
        options.BatchSize = handler.IsAssignableTo(typeof(IBatchHandler<T>)) ? options.BatchSize : 1;
        BatchSize = Math.Max(BatchSize, options.BatchSize);
        HasSingles |= options.BatchSize == 1;
        Shared.SkipOtherTypes |= options.SkipOtherTypes;
        Shared.OnFailure = options.OnFailure == HandlerFailure.StopPartition ? options.OnFailure : Shared.OnFailure;
        Shared.Retry = _handlers.Count == 0 ? options.Retry : Shared.Retry;
        _handlers.Add((type, (serializer, clock) => new HandlerRoute<T>(handler, options, serializer, clock)));

        TValue Agreed<TValue>(Func<HandlerOptions, TValue> read, string name)
        {
            (TValue before, TValue given, TValue usual) = (read(Shared), read(options), read(Defaults));
            if (Equals(given, usual))
            {
                return before;
            }
            return Equals(before, usual) || Equals(before, given) ? given
                : throw new InvalidOperationException($"The handlers of {topic} in the group {group} share {name}. Set it for only one of them.");
        }
    }

    public HandlerRoute[] Bind(IRecordSerializer serializer, TimeProvider clock) => [.. _handlers.Select(handler => handler.Bind(serializer, clock))];
}
