namespace StreamHouse.WebConsole.Parts;

/// <summary>The addresses of pages. A group's name can contain any character, so names are always escaped.</summary>
internal static class Links
{
    public static string Topic(string topic) => $"/topics/{Uri.EscapeDataString(topic)}";

    public static string Records(string topic) => $"{Topic(topic)}/records";

    public static string Group(string group) => $"/groups/{Uri.EscapeDataString(group)}";
}
