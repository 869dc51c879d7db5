namespace StreamHouse.SharedTesting;

internal static class ByteAssertions
{
    /// <summary>Shouldly boxes each element, which takes seconds for a few megabytes. So it only describes a difference.</summary>
    public static void ShouldBe(this byte[]? actual, byte[]? expected, string? customMessage = null)
    {
        if (actual is null || expected is null || !actual.AsSpan().SequenceEqual(expected))
        {
            actual.ShouldBe<byte[]>(expected, customMessage);
        }
    }
}
