using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using StreamHouse.Raft.Tests.World;

namespace StreamHouse.Raft.Tests.Transcripts;

/// <summary>One form of sentence of the transcripts' language, and what it does.</summary>
/// <param name="form">
/// A regular expression. WHO stands for the name of a replica, SOME for several names, NUMBER for a number, WORDS for commands, and KIND for a kind
/// of message. Each of them is a group.
/// </param>
/// <param name="play">Plays the sentence.</param>
internal sealed class Sentence(string form, Action<Line> play)
{
    private static readonly Dictionary<string, MessageKind[]> Kinds = new()
    {
        ["message"] = Enum.GetValues<MessageKind>(),
        ["pre-vote request"] = [MessageKind.PreVoteRequest],
        ["pre-vote"] = [MessageKind.PreVoteGranted],
        ["vote request"] = [MessageKind.VoteRequest, MessageKind.TransferVoteRequest],
        ["vote"] = [MessageKind.VoteGranted],
        ["refusal"] = [MessageKind.VoteRefused],
        ["append"] = [MessageKind.Append],
        ["acknowledgement"] = [MessageKind.AppendAccepted],
        ["rejection"] = [MessageKind.AppendRejected],
        ["heartbeat"] = [MessageKind.Heartbeat],
        ["heartbeat response"] = [MessageKind.HeartbeatResponse],
        ["snapshot"] = [MessageKind.Snapshot],
        ["take-over request"] = [MessageKind.TakeOver],
        ["read request"] = [MessageKind.ReadRequest],
        ["read response"] = [MessageKind.ReadResponse],
        ["call for a leader"] = [MessageKind.LeaderWanted],
        ["quiesce request"] = [MessageKind.Quiesce],
    };

    private readonly Regex _pattern = new(
        "^" + new StringBuilder(form).Replace("WHO", @"([A-Z]\d?)").Replace("SOME", @"([A-Z]\d?(?: [A-Z]\d?)*)").Replace("NUMBER", @"(\d+)")
            .Replace("WORDS", "([a-z0-9]+(?: [a-z0-9]+)*)").Replace("KIND", $"({string.Join('|', Kinds.Keys)})s?") + "$");

    public string Form => form;

    public static bool IsOfKind(Message message, string kind) => Kinds[kind].Contains(message.Kind);

    public bool Matches(string text) => _pattern.IsMatch(text);

    public void Play(Stage stage, string text) => play(new Line(stage, _pattern.Match(text)));
}

/// <summary>A line of a transcript, split into the groups of its form.</summary>
internal sealed class Line(Stage stage, Match match)
{
    public Stage Stage => stage;

    public string this[int group] => match.Groups[group].Value;

    public int Number(int group) => int.Parse(this[group], CultureInfo.InvariantCulture);

    public Host Host(int group = 1) => stage[this[group]];

    public RaftNode Node(int group = 1) => Host(group).Node;

    public Host[] Hosts(int group = 1) => [.. this[group].Split(' ').Select(name => stage[name])];

    public void Each(Action<Host> action) => Array.ForEach(Hosts(), action);

    /// <summary>Matches the messages that three groups name: kind, senders and receivers. Absent names match all.</summary>
    public Predicate<Message> Messages(int kind, int from, int to) =>
        message => Sentence.IsOfKind(message, this[kind]) && Names(from, message.From) && Names(to, message.To);

    /// <summary>Compares a value such as <c>NotLeader</c> with words such as "not leader". Absent words mean "accepted".</summary>
    public void Outcome(int group, Enum actual) => Same(this[group].Length == 0 ? "accepted" : this[group], Words(actual));

    public static string Words(Enum value) =>
        string.Concat(value.ToString().Select(c => char.IsUpper(c) ? $" {char.ToLowerInvariant(c)}" : $"{c}")).Trim();

    public static void Same(object expected, object? actual)
    {
        if ($"{expected}" != $"{actual}")
        {
            throw new InvalidOperationException($"Expected '{expected}', but found '{actual}'.");
        }
    }

    private bool Names(int group, ReplicaId id) => this[group].Length == 0 || Stage.IdsOf(this[group]).Any(named => named.Node == id.Node);
}
