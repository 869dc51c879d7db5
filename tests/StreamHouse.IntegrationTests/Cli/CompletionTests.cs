using System.Diagnostics;
using StreamHouse.Cli.Shell;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Cli;

/// <summary>Loads the completion scripts in real shells and completes command lines there.</summary>
public sealed class CompletionTests : IAsyncLifetime
{
    private EmbeddedServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestSite.Quiet.StartEmbeddedAsync();
        (await CliRun.RunAsync(_server.Grpc, "topic", "create", "orders")).ExitCode.ShouldBe(ExitCode.Success);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("bash", """source <(streamctl completion bash); bind -x '"\C-x\C-p": echo "<$READLINE_LINE>"'; PS1=ready'> '""")]
    [InlineData(
        "zsh", """autoload -U compinit; compinit -u -D; source <(streamctl completion zsh); """
        + """show() { print -r -- "<$BUFFER>" }; zle -N show; bindkey '^X^P' show; PS1=ready'> '""")]
    public async Task Tab_key_completes_a_typed_line(string shell, string setup)
    {
        RequiredTools.Require(shell, "script");
        using Process terminal = Start("script", "-qec", $"{shell} {(shell == "bash" ? "--noprofile --norc" : "-f")} -i", "/dev/null");
        await TypeAsync(terminal, setup + "\n");
        await ReadUntilAsync(terminal, "ready> ");

        foreach ((string typed, string completed) in ((string, string)[])
        [
            ("streamctl topic desc", "streamctl topic describe "),
            ("streamctl topic describe or", "streamctl topic describe orders "),
            ("streamctl topic create x --durability=ob", "streamctl topic create x --durability=object "),
            ("streamctl wal verify /usr/shar", "streamctl wal verify /usr/share/"),
            ($"streamctl --addr {_server.Grpc.Authority} topic describe or", $"streamctl --addr {_server.Grpc.Authority} topic describe orders "),
        ])
        {
            // Ctrl+X Ctrl+P prints the edited line, Ctrl+U deletes it.
            await TypeAsync(terminal, typed + "\t\u0018\u0010");
            await ReadUntilAsync(terminal, $"<{completed}>");
            await TypeAsync(terminal, "\u0015");
        }
        terminal.Kill(entireProcessTree: true);
    }

    [Theory]
    [InlineData("streamctl topic desc", "describe\tShows")]
    [InlineData("streamctl topic describe or", "orders")]
    [InlineData("streamctl topic create x --durability=ob", "--durability=object")]
    [InlineData("streamctl wal verify /usr/shar", "/usr/share/")]
    public async Task Fish_finds_the_candidates(string typed, string expected)
    {
        RequiredTools.Require("fish");
        using Process shell = Start("fish", "--no-config", "-c", "streamctl completion fish | source; complete -C $argv[1]", typed);

        string found = await shell.StandardOutput.ReadToEndAsync().WaitAsync(Eventually.Limit);

        found.ShouldStartWith(expected);
        found.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length.ShouldBe(1);
    }

    private Process Start(string program, params string[] args)
    {
        ProcessStartInfo start = new(program, args)
        {
            RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{Path.GetDirectoryName(CliRun.Executable)}{Path.PathSeparator}{start.Environment["PATH"]}";
        start.Environment["STREAMHOUSE_ADDR"] = _server.Grpc.Authority;
        start.Environment["TERM"] = "dumb";
        return Process.Start(start)!;
    }

    private static async Task TypeAsync(Process terminal, string keys)
    {
        await terminal.StandardInput.WriteAsync(keys);
        await terminal.StandardInput.FlushAsync();
    }

    private static async Task ReadUntilAsync(Process terminal, string expected)
    {
        using CancellationTokenSource limit = new(Eventually.Limit);
        System.Text.StringBuilder read = new();
        char[] buffer = new char[4096];
        while (!read.ToString().Contains(expected, StringComparison.Ordinal))
        {
            try
            {
                int count = await terminal.StandardOutput.ReadAsync(buffer, limit.Token);
                read.Append(count > 0 ? buffer.AsSpan(0, count) : throw new InvalidOperationException($"The shell ended after: {read}"));
            }
            catch (OperationCanceledException)
            {
                Assert.Fail($"The shell did not print '{expected}', but: {read}");
            }
        }
    }
}
