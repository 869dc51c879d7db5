using System.CommandLine;
using System.Globalization;
using StreamHouse.Client;

namespace StreamHouse.Cli.Shell;

/// <summary>Reads a partition that is written as <c>orders/3</c>.</summary>
internal static class PartitionText
{
    public static TopicPartition? Parse(string text) =>
        text.LastIndexOf('/') is > 0 and var slash
        && int.TryParse(text.AsSpan(slash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            ? new TopicPartition(text[..slash], number) : null;

    /// <summary>Creates an argument that <see cref="Parse"/> accepts.</summary>
    public static Argument<string?> Argument(bool isOptional = false) => Checked(
        new("TOPIC/PARTITION")
        {
            Description = "The partition, such as orders/3", Arity = isOptional ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
        },
        text => Parse(text) is not null);

    /// <summary>Creates an argument that <see cref="ToQuery"/> accepts.</summary>
    public static Argument<string?> Scope() => Checked(
        new("TOPIC") { Description = "A topic, or a partition such as orders/3. Default: all quorum topics", Arity = ArgumentArity.ZeroOrOne },
        text => text.Contains('/', StringComparison.Ordinal) ? Parse(text) is not null : text.Length > 0);

    public static ReplicaQuery ToQuery(string? text) => text is not null && Parse(text) is { } one ? new(one.Topic, one.Partition) : new(text);

    private static Argument<string?> Checked(Argument<string?> argument, Func<string, bool> isValid)
    {
        argument.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var text }] && !isValid(text))
            {
                result.AddError($"'{text}' is not a partition. Write TOPIC/PARTITION, such as orders/3.");
            }
        });
        return argument;
    }
}
