using System.CommandLine;
using System.CommandLine.Parsing;
using StreamHouse.Cli.Shell;
using StreamHouse.PlainText;
using StreamHouse.Storage.Backups;
using StreamHouse.Storage.Checkpoints;
using StreamHouse.Storage.Files;

namespace StreamHouse.Cli.Recovery;

/// <summary>The options that the commands of recovery have in common. Each command has an instance, and adds those that it takes.</summary>
internal sealed class SharedOptions(Terminal terminal)
{
    public Option<DateTimeOffset?> At { get; } = new("--at")
    {
        Description = "Use the newest checkpoint at or before this time, such as 2026-01-31T12:00Z, or 3m for three minutes ago",
        HelpName = "TIME",
        CustomParser = TimeText.ParseMoment(terminal.Clock),
    };

    public Option<bool> DryRun { get; } = new("--dry-run") { Description = "Run the checks and show the result, but change nothing" };

    public Option<bool> AcceptLoss { get; } = new("--accept-loss") { Description = "Continue although some records cannot come back" };

    public Option<bool> WithoutUsers { get; } = new("--without-users") { Description = "Continue although the users cannot come back" };

    public Option<bool> AllHistories { get; } = new("--all-histories")
    {
        Description = "Let --keep also delete recent backups from before a restore, or of a restored spare server",
    };

    public Option<string?> KeyFile { get; } = new("--key-file")
    {
        Description = "The servers' Recovery:KeyFile, which decrypts the users. Default: STREAMHOUSE_RECOVERY__KEY_FILE",
        HelpName = "FILE",
    };

    public Option<OutputFormat> Format { get; } = Output.Option();

    public static Option<string?> Place(string name, string what, bool isRequired = true) =>
        new(name) { Description = $"{what}: a folder, s3://BUCKET[/FOLDER] or azure://CONTAINER[/FOLDER]", HelpName = "PLACE", Required = isRequired };

    public static Guid? ParseId(ArgumentResult result) =>
        result.Read(text => Guid.TryParse(text, out Guid id) ? id : throw new FormatException($"'{text}' is not a UUID."));

    public bool IsJson(ParseResult parse) => parse.GetValue(Format) == OutputFormat.Json;

    public RecoveryContext ContextOf(ParseResult parse) => new(terminal.Clock, new SystemRandomSource())
    {
        At = parse.GetValue(At),
        IsDryRun = parse.GetValue(DryRun),
        AcceptsLoss = parse.GetValue(AcceptLoss),
        AcceptsLostUsers = parse.GetValue(WithoutUsers),
        PrunesAllHistories = parse.GetValue(AllHistories),
        Key = parse.CommandResult.Command.Options.Contains(KeyFile) ? ReadKey(parse) : null,
        Announce = terminal.Error.WriteLine,
        Progress = new ObjectProgress(terminal).Report,
    };

    public string? KeyFileOf(ParseResult parse) =>
        parse.GetValue(KeyFile) ?? (terminal.Environment("STREAMHOUSE_RECOVERY__KEY_FILE") is { Length: > 0 } set ? set : null);

    private RecoveryKey? ReadKey(ParseResult parse) =>
        KeyFileOf(parse) is { } path
            ? OptionValues.Read(KeyFile.Name, () => RecoveryKey.Read(path.Length > 0 ? HomePath.Expand(path) : throw new FormatException("It is empty.")))
            : null;
}
