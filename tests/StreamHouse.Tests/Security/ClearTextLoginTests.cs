using System.CommandLine;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Cli;
using StreamHouse.Cli.SchemaImport;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Cli.Schemas;

namespace StreamHouse.Tests.Security;

/// <summary>A password or a token reaches another machine without TLS only on request. None of these tests connects to such a machine.</summary>
public sealed class ClearTextLoginTests : SchemaCommandRig
{
    private const string Other = "http://other.invalid:50051";
    private const string Flag = "--allow-clear-text-login";

    private int _connections;

    [Theory]
    [InlineData(Other, false, true)]
    [InlineData("other.invalid:50051", false, true)]
    [InlineData(Other, true, false)]
    [InlineData("https://other.invalid:50051", false, false)]
    [InlineData("http://localhost:50051", false, false)]
    public async Task Client_refuses_such_an_address(string address, bool isAllowed, bool isRefused)
    {
        StreamHouseClientOptions options = OptionsOf(isAllowed) with { Addresses = ["http://127.0.0.1:50051", address] };

        Exception? error = await Xunit.Record.ExceptionAsync(async () => await new StreamHouseClient(options).DisposeAsync());

        (error?.Message.Contains("AllowClearTextLogin", StringComparison.Ordinal)).ShouldBe(isRefused ? true : null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_refuses_such_an_address_that_a_server_names(bool isAllowed)
    {
        await using GrpcTransport transport = new(Other, OptionsOf(isAllowed), TimeProvider.System, NullLogger.Instance);

        StreamHouseException error = await Should.ThrowAsync<StreamHouseException>(
            transport.CallAsync(AdminService.GetTopic, new GetTopicRequest(), TimeSpan.FromMinutes(2), Ct));

        (_connections > 0, error.IsRetriable).ShouldBe((isAllowed, isAllowed));
        error.Message.Contains("AllowClearTextLogin", StringComparison.Ordinal).ShouldBe(!isAllowed);
    }

    [Fact]
    public async Task Context_keeps_the_consent_for_its_own_address()
    {
        Variables["XDG_CONFIG_HOME"] = Folder;
        string add = $"context add other --addr {Other} --token abc";

        (await RunAsync(add, exits: ExitCode.Usage)).Error.ShouldContain(Flag);
        await RunAsync($"{add} {Flag}");
        Variables.Remove("STREAMHOUSE_ADDR");

        Resolve("status").AllowClearTextLogin.ShouldBeTrue();
        const string Third = "status --addr third.invalid --token abc";
        Should.Throw<CommandException>(() => Resolve(Third)).Message.ShouldContain("clear text");
        Variables["STREAMCTL_ALLOW_CLEAR_TEXT_LOGIN"] = "true";
        Resolve(Third).AllowClearTextLogin.ShouldBeTrue();

        StreamHouseClientOptions Resolve(string line) => ConnectionArguments.Resolve(Streamctl.Build(NewTerminal()).Parse(line), NewTerminal());
    }

    [Fact]
    public void Import_of_schemas_refuses_such_a_registry()
    {
        Variables["STREAMCTL_FROM_TOKEN"] = "abc";
        SourceOptions source = new(NewTerminal());
        HelpfulCommand import = new("import", "");
        source.AddTo(import);
        RootCommand root = [import, new GlobalOptions(NewTerminal()).Address];
        ConnectionArguments.AddTo(root);

        Should.Throw<CommandException>(() => source.Open(root.Parse($"import --from {Other}"), TimeSpan.FromMinutes(1)));
        source.Open(root.Parse($"import --from {Other} {Flag}"), TimeSpan.FromMinutes(1)).Dispose();
    }

    private Terminal NewTerminal() =>
        new() { Input = Stream.Null, Output = Stream.Null, Error = TextWriter.Null, Environment = Variables.GetValueOrDefault };

    private StreamHouseClientOptions OptionsOf(bool isAllowed) => new()
    {
        Login = new LoginOptions { Token = "abc" },
        AllowClearTextLogin = isAllowed,
        ConnectCallback = (_, _) =>
        {
            Interlocked.Increment(ref _connections);
            throw new IOException("This test has no network.");
        },
    };
}
