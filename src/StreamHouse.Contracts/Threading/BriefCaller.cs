namespace StreamHouse.Contracts.Threading;

/// <summary>
/// Tells a disk's threads that the caller only notes the result of its call, and neither blocks nor resumes others inline. It may then resume on
/// such a thread, because waking the pool would cost more than its work. This applies to the calls that begin before <see cref="Dispose"/>.
/// </summary>
internal readonly ref struct BriefCaller : IDisposable
{
    [ThreadStatic]
    private static bool _isCurrent;

    /// <summary>Whether the current thread makes such a call.</summary>
    public static bool IsCurrent => _isCurrent;

    /// <summary>Marks the current thread.</summary>
    public static BriefCaller Begin()
    {
        _isCurrent = true;
        return default;
    }

    /// <summary>Removes the mark.</summary>
    public void Dispose() => _isCurrent = false;
}
