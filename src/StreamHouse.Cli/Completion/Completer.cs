using System.CommandLine;
using StreamHouse.Cli.Shell;

namespace StreamHouse.Cli.Completion;

/// <summary>A word that can follow on a command line.</summary>
/// <param name="Text">The word.</param>
/// <param name="Description">What it means. May be empty.</param>
internal readonly record struct Candidate(string Text, string Description = "")
{
    /// <summary>Asks the shell to complete a file name.</summary>
    public static Candidate File { get; } = new(":files");
}

/// <summary>Finds the words that can follow on an unfinished command line.</summary>
/// <param name="root">All commands.</param>
/// <param name="terminal">The environment, which may name the server and the login.</param>
internal sealed class Completer(RootCommand root, Terminal terminal)
{
    private readonly List<string> _arguments = [];
    private readonly HashSet<Option> _given = [];
    private readonly RootCommand _root = root;
    private readonly Dictionary<string, string> _connection = [];
    private Command _command = root;
    private Option? _pending;
    private bool _onlyArguments;

    private ParseResult Connection => _root.Parse([.. _connection.Select(option => $"{option.Key}={option.Value}")]);

    /// <summary>Completes the last word. Call it once.</summary>
    public async Task<IReadOnlyList<Candidate>> FindAsync(IReadOnlyList<string> words, CancellationToken ct)
    {
        // 'help' is followed by a command.
        bool isHelp = words is ["help", _, ..];
        foreach (string word in words.Skip(isHelp ? 1 : 0).SkipLast(1))
        {
            Read(word);
        }
        string current = words.Count == 0 ? "" : words[^1];
        if (_pending is { } option)
        {
            return await ValuesAsync(option.HelpName, current, ct);
        }
        if (!_onlyArguments && current.StartsWith('-'))
        {
            return await OptionsAsync(current, ct);
        }
        if (_command.Subcommands.Count > 0)
        {
            return [.. _command.Subcommands.Where(command => !command.Hidden && Matches(command.Name, current))
                .Select(command => new Candidate(command.Name, command.Description ?? ""))];
        }
        return isHelp ? [] : await ArgumentsAsync(current, ct);
    }

    private void Read(string word)
    {
        if (_pending is { } option)
        {
            SetValue(option, word);
            _pending = null;
        }
        else if (word == "--")
        {
            _onlyArguments = true;
        }
        else if (!_onlyArguments && word.StartsWith('-'))
        {
            ReadOption(word.Split('=', 2));
        }
        else if (!_onlyArguments && _command.Subcommands.FirstOrDefault(command => command.Name == word) is { } command)
        {
            _command = command;
        }
        else
        {
            _arguments.Add(word);
        }
    }

    private void ReadOption(string[] nameAndValue)
    {
        if (FindOption(nameAndValue[0]) is not { } option)
        {
            return;
        }
        _given.Add(option);
        if (nameAndValue.Length > 1)
        {
            SetValue(option, nameAndValue[1]);
        }
        else if (option.ValueType != typeof(bool) && option.Arity.MaximumNumberOfValues > 0)
        {
            _pending = option;
        }
    }

    private void SetValue(Option option, string value)
    {
        if (ConnectionArguments.Contains(option) && value.Length > 0)
        {
            _connection[option.Name] = value;
        }
    }

    private Option? FindOption(string name) =>
        UsageErrors.OptionsOf(_command).FirstOrDefault(option => option.Name == name || option.Aliases.Contains(name));

    private async Task<IReadOnlyList<Candidate>> OptionsAsync(string current, CancellationToken ct)
    {
        if (current.Split('=', 2) is [{ } name, { } value])
        {
            return FindOption(name) is { } option
                ? [.. (await ValuesAsync(option.HelpName, value, ct)).Select(found => found with { Text = $"{name}={found.Text}" })]
                : [];
        }
        return [.. UsageErrors.OptionsOf(_command)
            .Where(option => Matches(option.Name, current) && (!_given.Contains(option) || option.Arity.MaximumNumberOfValues > 1))
            .Select(option => new Candidate(option.Name, option.Description ?? ""))];
    }

    private async Task<IReadOnlyList<Candidate>> ArgumentsAsync(string current, CancellationToken ct)
    {
        int index = _arguments.Count;
        Argument? argument = index < _command.Arguments.Count ? _command.Arguments[index]
            : _command.Arguments is [.., { Arity.MaximumNumberOfValues: > 1 } last] ? last
            : null;
        // A command without further arguments can only be followed by options.
        return argument is null ? await OptionsAsync("-", ct) : await ValuesAsync(argument.HelpName ?? argument.Name, current, ct);
    }

    /// <summary>Finds values by the name that the help shows for them.</summary>
    private async Task<IReadOnlyList<Candidate>> ValuesAsync(string? kind, string prefix, CancellationToken ct) => kind switch
    {
        null => [],
        "TOPIC" or "TOPIC[:N,N]" => ToCandidates(await ServerNames.TopicsAsync(Connection, terminal, prefix, ct)),
        "GROUP" => ToCandidates(await ServerNames.GroupsAsync(Connection, terminal, prefix, ct)),
        "QUEUE-GROUP" => ToCandidates(await ServerNames.QueueGroupsAsync(Connection, terminal, _arguments.FirstOrDefault(), prefix, ct)),
        "NODE" or "OLD" or "NEW" => ToCandidates(await ServerNames.NodesAsync(Connection, terminal, prefix, ct)),
        "MIRROR" => ToCandidates(await ServerNames.MirrorsAsync(Connection, terminal, prefix, ct)),
        "LINK" => ToCandidates(await ServerNames.LinksAsync(Connection, terminal, prefix, ct)),
        "SUBJECT" or "SUBJECT[:VERSION]|ID" => ToCandidates(await ServerNames.SubjectsAsync(Connection, terminal, prefix, ct)),
        "PATH" or "DIR" or "OBJECT" => [Candidate.File],
        _ when kind.Contains('|', StringComparison.Ordinal) => ToCandidates(kind.Split('|').Where(value => Matches(value, prefix))),
        _ => [],
    };

    private static Candidate[] ToCandidates(IEnumerable<string> texts) => [.. texts.Select(text => new Candidate(text))];

    private static bool Matches(string name, string prefix) => name.StartsWith(prefix, StringComparison.Ordinal);
}
