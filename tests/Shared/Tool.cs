using System.Diagnostics;

namespace StreamHouse.SharedTesting;

/// <summary>The exit code and output of a program.</summary>
internal sealed record ToolRun(int ExitCode, string Output, string Error);

/// <summary>Runs other programs to their end.</summary>
internal static class Tool
{
    /// <summary>
    /// The program of build.sh, which readers run. It is faster than the one built for the tests. Null if <c>STREAMHOUSE_TEST_ARTIFACTS</c> does not
    /// say where it is, and in the quick tier.
    /// </summary>
    public static string? Published(string program) =>
        !Tier.IsQuick && Environment.GetEnvironmentVariable("STREAMHOUSE_TEST_ARTIFACTS") is { Length: > 0 } folder
            ? Path.Combine(folder, program) : null;

    /// <summary>Runs a program without input, checks that it succeeds, and returns its output.</summary>
    public static async Task<string> OutputAsync(string program, IEnumerable<string> arguments, string? folder = null, TimeSpan? patience = null)
    {
        ToolRun run = await RunAsync(program, arguments, "", folder, patience);
        run.ExitCode.ShouldBe(0, $"{program} said:\n{run.Output}\n{run.Error}");
        return run.Output;
    }

    /// <summary>Runs a program.</summary>
    /// <param name="program">The program's name or path.</param>
    /// <param name="arguments">The arguments.</param>
    /// <param name="input">The standard input.</param>
    /// <param name="folder">The working folder; null for the temporary folder.</param>
    /// <param name="patience">The longest run; null for two minutes.</param>
    /// <exception cref="TimeoutException">The program did not end in time and was killed.</exception>
    public static async Task<ToolRun> RunAsync(string program, IEnumerable<string> arguments, string input, string? folder = null, TimeSpan? patience = null)
    {
        ProcessStartInfo start = new(program, arguments)
        {
            RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true, WorkingDirectory = folder ?? Path.GetTempPath(),
        };
        start.Environment["PYTHONDONTWRITEBYTECODE"] = "1";
        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> error = process.StandardError.ReadToEndAsync();
        try
        {
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The program ended without reading its input. Its exit code tells the result.
        }
        using CancellationTokenSource limit = new(patience ?? Eventually.Limit);
        try
        {
            await process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{program} did not end:\n{await output}\n{await error}");
        }
        return new ToolRun(process.ExitCode, await output, await error);
    }
}
