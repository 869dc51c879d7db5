using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>kcat, started once for every record to write and every topic to read.</summary>
internal sealed class KcatClient(string bootstrap) : IInteropClient
{
    private const string EndOfRecord = "\u0001end\u0001";

    public string Name => "kcat";

    public IReadOnlyList<string> Codecs { get; } = ["none", "gzip", "snappy", "lz4", "zstd"];

    public bool CreatesTopics => true;

    // Keys and headers are command-line arguments, so they are text without zero bytes. An empty value needs a line with a key. With -Z, all empty
    // fields become null.
    public bool CanWrite(InteropRecord record) =>
        IsArgument(record.Key) && record.Headers.All(h => IsArgument(h.Value))
        && (record.Value is { Length: > 0 } || (record.Value is null ? record.Key is not { Length: 0 } : record.Key is not null));

    public async Task ProduceAsync(string topic, string codec, IReadOnlyList<InteropRecord> records)
    {
        using TempFile file = new();
        foreach (InteropRecord record in records)
        {
            List<string> arguments = ["-P", "-b", bootstrap, "-t", topic, "-p", "0", "-z", codec, "-X", "acks=all"];
            foreach ((string name, byte[]? value) in record.Headers)
            {
                arguments.AddRange(["-H", value is null ? name : $"{name}={Encoding.UTF8.GetString(value)}"]);
            }
            if (record.Value is { Length: > 0 })
            {
                // The whole file is the value.
                await File.WriteAllBytesAsync(file.Path, record.Value);
                await RunAsync(
                    [.. arguments, .. record.Key is null ? Array.Empty<string>() : ["-k", Encoding.UTF8.GetString(record.Key)], file.Path]);
            }
            else
            {
                // The file has one line: the key, a colon, and an empty value.
                await File.WriteAllBytesAsync(file.Path, [.. record.Key ?? [], (byte)':', (byte)'\n']);
                await RunAsync([.. arguments, .. record.Value is null ? ["-Z"] : Array.Empty<string>(), "-K", ":", "-l", file.Path]);
            }
        }
    }

    public async Task<IReadOnlyDictionary<string, List<ReadRecord>>> ConsumeAsync(IReadOnlyDictionary<string, int> topics)
    {
        Dictionary<string, List<ReadRecord>> read = [];
        foreach ((string topic, int count) in topics)
        {
            byte[] output = await RunAsync(
                ["-C", "-b", bootstrap, "-t", topic, "-p", "0", "-o", "beginning", "-c", $"{count}", "-X", "check.crcs=true", "-q", "-f", $"%o %T %K %S\\n%k%s%h{EndOfRecord}"]);
            read.Add(topic, Parse(output));
        }
        return read;
    }

    public string Describe(InteropRecord record)
    {
        using MemoryStream headers = new();
        foreach ((string name, byte[]? value) in record.Headers)
        {
            headers.Write(Encoding.UTF8.GetBytes($"{(headers.Length == 0 ? "" : ",")}{name}="));
            // kcat prints a header's value as text up to the first zero byte.
            headers.Write(value is null ? "NULL"u8 : value.AsSpan(0, value.AsSpan().IndexOf((byte)0) is var end and >= 0 ? end : value.Length));
        }
        return Describe(record.Key, record.Value, headers.ToArray());
    }

    private static string Describe(byte[]? key, byte[]? value, byte[] headers) =>
        $"key {InteropRecord.Text(key)} value {InteropRecord.Text(value)} printed headers {InteropRecord.Text(headers)}";

    private static List<ReadRecord> Parse(ReadOnlySpan<byte> output)
    {
        List<ReadRecord> records = [];
        byte[] end = Encoding.UTF8.GetBytes(EndOfRecord);
        while (!output.IsEmpty)
        {
            int line = output.IndexOf((byte)'\n');
            long[] numbers = [.. Encoding.ASCII.GetString(output[..line]).Split(' ').Select(n => long.Parse(n, CultureInfo.InvariantCulture))];
            output = output[(line + 1)..];
            byte[]? key = Take(ref output, numbers[2]);
            byte[]? value = Take(ref output, numbers[3]);
            int headers = output.IndexOf(end);
            records.Add(new ReadRecord(numbers[0], numbers[1], Describe(key, value, output[..headers].ToArray())));
            output = output[(headers + end.Length)..];
        }
        return records;
    }

    private static byte[]? Take(ref ReadOnlySpan<byte> output, long length)
    {
        if (length < 0)
        {
            // kcat prints this for null.
            int printed = output.StartsWith("NULL"u8) ? 4 : 0;
            output = output[printed..];
            return null;
        }
        byte[] taken = output[..(int)length].ToArray();
        output = output[(int)length..];
        return taken;
    }

    private static bool IsArgument(byte[]? bytes) => bytes is null || !(bytes.Contains((byte)0) || bytes.Any(b => b > 127 && !IsUtf8(bytes)));

    private static bool IsUtf8(byte[] bytes) => System.Text.Unicode.Utf8.IsValid(bytes);

    private static async Task<byte[]> RunAsync(IEnumerable<string> arguments)
    {
        ProcessStartInfo start = new("kcat", arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        using Process process = Process.Start(start)!;
        using CancellationTokenSource patience = new(Eventually.Limit);
        using MemoryStream output = new();
        Task<string> errors = process.StandardError.ReadToEndAsync(patience.Token);
        try
        {
            await process.StandardOutput.BaseStream.CopyToAsync(output, patience.Token);
            await process.WaitForExitAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw new TimeoutException($"kcat {string.Join(' ', start.ArgumentList)} hangs after {output.Length} bytes");
        }
        process.ExitCode.ShouldBe(0, $"kcat {string.Join(' ', start.ArgumentList)} said:\n{await errors}");
        return output.ToArray();
    }
}
