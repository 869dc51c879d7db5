using System.Globalization;

namespace StreamHouse.IntegrationTests.Support;

/// <summary>Memory use of a process, as the operating system reports it.</summary>
internal static class ServerMemory
{
    /// <summary>The resident memory, in bytes.</summary>
    public static long Bytes(int process) => Read(process, "VmRSS:");

    /// <summary>The peak resident memory, in bytes.</summary>
    public static long PeakBytes(int process) => Read(process, "VmHWM:");

    /// <summary>Waits until the resident memory is below a limit.</summary>
    /// <returns>The resident memory, in bytes.</returns>
    public static Task<long> FallsBelowAsync(int process, long limitBytes) =>
        Eventually.ValueAsync(() => Task.FromResult(Bytes(process)), bytes => bytes < limitBytes);

    private static long Read(int process, string field)
    {
        string line = File.ReadLines($"/proc/{process}/status").Single(l => l.StartsWith(field, StringComparison.Ordinal));
        return 1024 * long.Parse(line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture);
    }
}
