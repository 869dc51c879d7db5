namespace StreamHouse.WebConsole.Records;

/// <summary>Reads fields that take one entry on each line.</summary>
internal static class Lines
{
    public static string[] Of(string? text) =>
        (text ?? "").Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
