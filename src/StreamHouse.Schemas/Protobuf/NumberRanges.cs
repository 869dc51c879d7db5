namespace StreamHouse.Schemas.Protobuf;

/// <summary>Ranges of numbers, each with its first and last one.</summary>
internal sealed class NumberRanges(IEnumerable<(long First, long Last)> ranges)
{
    public static readonly NumberRanges None = new([]);

    private readonly (long First, long Last)[] _sorted = [.. ranges.Order()];

    /// <summary>Whether all ranges lie within the bounds, and none is empty or overlaps another.</summary>
    public bool AreValid(long min, long max)
    {
        foreach ((long first, long last) in _sorted)
        {
            if (first < min || last < first || last > max)
            {
                return false;
            }
            min = last + 1;
        }
        return true;
    }

    public bool Contains(int number)
    {
        for (int low = 0, high = _sorted.Length - 1; low <= high;)
        {
            int middle = (low + high) / 2;
            if (number >= _sorted[middle].First && number <= _sorted[middle].Last)
            {
                return true;
            }
            (low, high) = number < _sorted[middle].First ? (low, middle - 1) : (middle + 1, high);
        }
        return false;
    }
}
