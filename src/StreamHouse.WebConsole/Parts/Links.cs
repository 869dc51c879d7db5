namespace StreamHouse.WebConsole.Parts;

/// <summary>The addresses of pages. A group's name can contain any character, so names are always escaped.</summary>
internal static class Links
{
    public const string Schemas = "/registry";

    public static string Topic(string topic) => $"/topics/{Uri.EscapeDataString(topic)}";

    public static string Records(string topic) => $"{Topic(topic)}/records";

    public static string Partitions(string topic) => $"{Topic(topic)}/partitions";

    public static string Mirror(string topic) => $"/mirrors/{Uri.EscapeDataString(topic)}";

    public static string Replicas(string topic) => $"/replicas?topic={Uri.EscapeDataString(topic)}";

    public static string Record(string topic, int partition, long offset) => $"{Records(topic)}?record={partition}-{offset}";

    public static string Transaction(string id) => $"/transactions?search={Uri.EscapeDataString(id)}";

    public static string Schema(int id) => $"{Schemas}/ids/{id}";

    /// <summary>A subject often has slashes and dots, so it always goes into the query.</summary>
    public static string Subject(string subject, int? version = null) =>
        $"{Schemas}/subject?name={Uri.EscapeDataString(subject)}{(version is null ? "" : $"&version={version}")}";

    public static string SchemaChanges(string subject, int from, int to) =>
        $"{Schemas}/changes?name={Uri.EscapeDataString(subject)}&from={from}&to={to}";

    public static string NewSchema(string? subject) => subject is null ? $"{Schemas}/new" : $"{Schemas}/new?subject={Uri.EscapeDataString(subject)}";

    /// <summary>Browsers and proxies rewrite slashes, dots and percent signs in a path, so an unusual id goes into the query.</summary>
    public static string Group(string group) =>
        group.Any(char.IsAsciiLetterOrDigit) && group.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
            ? $"/groups/{group}" : $"/groups/-?id={Uri.EscapeDataString(group)}";
}
