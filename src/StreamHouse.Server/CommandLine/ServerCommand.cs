using System.Collections;
using System.CommandLine;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Settings;
using StreamHouse.PlainText;
using StreamHouse.Services.Security;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Server.CommandLine;

/// <summary>The command line of <c>streamhouse</c>.</summary>
internal sealed class ServerCommand
{
    private readonly Option<string?> _config = new("--config")
    {
        Description = "JSON file with settings. Default: streamhouse.json or appsettings.json, in the working directory or beside the executable.",
        HelpName = "file",
    };

    private readonly Option<string[]> _set = new("--set")
    {
        Description = "Set any setting, for example --set LogLevel=Debug. Can be repeated. --settings lists all keys.",
        HelpName = "key=value",
        AllowMultipleArgumentsPerToken = false,
    };

    private readonly Option<bool> _settings = new("--settings")
    {
        Description = "Print all settings with their defaults, meanings, accepted values and environment variables, then exit.",
    };

    private readonly Option<bool> _check = Flag(
        "--check", "Try the database and the object store without changing any data. Print for each requirement whether it holds, then exit.");

    private readonly (Option<bool> Option, string Key)[] _flags =
    [
        (Flag("--create-bucket", "Create the bucket of the object store if it does not exist."), $"S3:{nameof(S3StoreOptions.CreateBucket)}"),
        (Flag("--create-admin", "Require logins from now on. Create the super user admin unless it exists, and print its password."),
            $"Security:{nameof(SecurityOptions.CreateAdmin)}"),
        (Flag("--reset-admin", "Like --create-admin, but replace the password of an existing admin."),
            $"Security:{nameof(SecurityOptions.ResetAdmin)}"),
        (Flag("--drain", "Write all records of the node log to objects, then exit. Opens no port. Prepares 'streamctl cluster migrate'."),
            nameof(ServerOptions.Drain)),
        (Flag("--recover", "After a Raft cluster has lost its majority for good: make this stopped node its only voter, say what may be lost, then exit."),
            nameof(ServerOptions.Recover)),
    ];

    private readonly (Option<string?> Option, string Key)[] _direct =
    [
        (Direct("--data-dir", "folder", "Folder for all of the server's data. Created if missing. Default: data"), nameof(ServerOptions.DataDir)),
        (Direct("--bind", "address", "Address of all listeners: an IP address, localhost, or * for all interfaces. Default: 127.0.0.1"),
            nameof(ServerOptions.Bind)),
        (Direct("--grpc-port", "port", "Port of the gRPC listener; 0 picks a free port. Default: 50051"), nameof(ServerOptions.GrpcPort)),
        (Direct("--http-port", "port", "Port of the HTTP listener; 0 picks a free port. Default: 8080"), nameof(ServerOptions.HttpPort)),
        (Direct("--kafka-port", "port", "Port of the Kafka listener; 0 picks a free port. Default: 9092"), nameof(ServerOptions.KafkaPort)),
        (Direct("--apply", "file", "YAML or JSON file of topics and more, to apply at the start. It deletes no data."), nameof(ServerOptions.Apply)),
        (Direct("--log-level", "level", "Trace, Debug, Information, Warning, Error, Critical or None. Default: Information"), nameof(ServerOptions.LogLevel)),
        (Direct("--log-format", "format", "Text or Json. Default: Text"), nameof(ServerOptions.LogFormat)),
    ];

    private readonly RootCommand _root;

    public ServerCommand()
    {
        _root = new RootCommand(
            """
            StreamHouse: durable event streams on object storage, in one process.

            Settings come from the JSON file, then environment variables (STREAMHOUSE_...), then the command line. A later value replaces an
            earlier one. The file endpoints.json in the data folder lists the addresses in use. SIGTERM or Ctrl+C stops the server within 10
            seconds; a second signal ends it at once. docs/reference/configuration.md lists the exit codes.
            """);
        foreach ((Option<string?> option, _) in _direct)
        {
            _root.Options.Add(option);
        }
        foreach ((Option<bool> option, _) in _flags)
        {
            _root.Options.Add(option);
        }
        _root.Options.Add(_config);
        _root.Options.Add(_set);
        _root.Options.Add(_settings);
        _root.Options.Add(_check);
        _root.SetAction(_ => { });
    }

    /// <summary>Whether the command line that <see cref="Read"/> has read asks for a check of the stores instead of a start.</summary>
    public bool IsCheck { get; private set; }

    /// <summary>Reads the settings from the command line, the environment and the settings file.</summary>
    /// <param name="args">The process's arguments.</param>
    /// <param name="environment">The process's environment.</param>
    /// <param name="output">Receives help and the list of settings.</param>
    /// <param name="error">Receives errors.</param>
    /// <param name="exitCode">The process's exit code if there are no settings to run with.</param>
    /// <returns>The settings, or null if the command printed help or errors.</returns>
    public ServerSettings? Read(IReadOnlyList<string> args, IDictionary environment, TextWriter output, TextWriter error, out int exitCode)
    {
        ParseResult parsed = _root.Parse(EmptyValues.Separate(args, name => _root.Options.Any(o => o.Name == name && o.HelpName is not null)));
        if (parsed.Errors.Count == 0 && parsed.Action != _root.Action)
        {
            exitCode = parsed.Invoke(new InvocationConfiguration { Output = output, Error = error });
            return null;
        }
        if (parsed.Errors.Count == 0 && parsed.GetValue(_settings))
        {
            SettingListing.Print(output);
            exitCode = ExitCode.Success;
            return null;
        }
        try
        {
            exitCode = ExitCode.Success;
            IsCheck = ValueOf(parsed, _check);
            return Gather(parsed, environment).Bind();
        }
        catch (InvalidSettingsException e)
        {
            error.WriteLine(e.Message);
            error.WriteLine("See streamhouse --help and streamhouse --settings.");
            exitCode = ExitCode.InvalidConfiguration;
            return null;
        }
    }

    private SettingValues Gather(ParseResult parsed, IDictionary environment)
    {
        SettingValues values = new(ProgramFeatures.Settings);
        values.Failures.AddRange(parsed.Errors.Select(e => e.Message));
        values.Failures.AddRange(parsed.UnmatchedTokens.Select(Suggest).OfType<string>());
        string? file = ValueOf(parsed, _config) ?? DefaultSettingsFile.Find(values);
        if (file is not null)
        {
            values.AddFile(file);
        }
        values.AddEnvironment(environment);
        foreach (string assignment in ValueOf(parsed, _set) ?? [])
        {
            int equals = assignment.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
            {
                values.Failures.Add($"{assignment}: --set takes key=value.");
                continue;
            }
            values.Add(assignment[..equals], new SettingValue(assignment[(equals + 1)..], "--set"));
        }
        foreach ((Option<string?> option, string key) in _direct)
        {
            if (ValueOf(parsed, option) is { } text)
            {
                values.Add(key, new SettingValue(text, option.Name));
            }
        }
        foreach ((Option<bool> option, string key) in _flags.Where(flag => ValueOf(parsed, flag.Option)))
        {
            values.Add(key, new SettingValue("true", option.Name));
        }
        return values;
    }

    // An unknown option is often a setting, such as --cluster:seeds.
    private string? Suggest(string token)
    {
        if (token.Split('=')[0] is not ['-', '-', .. var word] name)
        {
            return null;
        }
        if (Spelling.Nearest(name, _root.Options.Select(option => option.Name)) is { } nearest)
        {
            return $"{name}: did you mean {nearest}?";
        }
        string question = SettingSuggestions.ForKey(ProgramFeatures.Settings, word);
        return question.Length == 0 ? null : $"{name}: pass a setting as --set Key=Value.{question}";
    }

    // The errors of an option are reported already. Its value cannot be read.
    private static T? ValueOf<T>(ParseResult parsed, Option<T> option) =>
        parsed.GetResult(option) is { } result && !result.Errors.Any() ? parsed.GetValue(option) : default;

    private static Option<string?> Direct(string name, string helpName, string description) => new(name) { HelpName = helpName, Description = description };

    private static Option<bool> Flag(string name, string description) => new(name) { Description = description };
}
