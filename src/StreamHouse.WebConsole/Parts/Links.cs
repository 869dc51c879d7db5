namespace StreamHouse.WebConsole.Parts;

/// <summary>The addresses of pages. A group's name can contain any character, so names are always escaped.</summary>
internal static class Links
{
    public static string Topic(string topic) => $"/topics/{Uri.EscapeDataString(topic)}";

    public static string Records(string topic) => $"{Topic(topic)}/records";

    public static string Partitions(string topic) => $"{Topic(topic)}/partitions";

    public static string Mirror(string topic) => $"/mirrors/{Uri.EscapeDataString(topic)}";

    public static string Replicas(string topic) => $"/replicas?topic={Uri.EscapeDataString(topic)}";

    /// <summary>Browsers and proxies rewrite slashes, dots and percent signs in a path, so an unusual id goes into the query.</summary>
    public static string Group(string group) =>
        group.Any(char.IsAsciiLetterOrDigit) && group.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
            ? $"/groups/{group}" : $"/groups/-?id={Uri.EscapeDataString(group)}";
}
