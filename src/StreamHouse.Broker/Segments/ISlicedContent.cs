namespace StreamHouse.Broker.Segments;

/// <summary>The content of a PUT can implement this, so that a store caches no object in vain.</summary>
public interface ISlicedContent
{
    /// <summary>Whether a slice is large enough for <see cref="IObjectStore.TryPin"/> to be worthwhile.</summary>
    bool HasPinnableSlice { get; }
}
