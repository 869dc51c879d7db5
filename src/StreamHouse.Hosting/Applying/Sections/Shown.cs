using System.Globalization;
using System.Text.Json.Nodes;
using StreamHouse.PlainText;

namespace StreamHouse.Hosting.Applying.Sections;

/// <summary>Writes values for people: in a difference, and in an export.</summary>
internal static class Shown
{
    /// <summary>Returns the values that differ. Those that are not wanted become null if <paramref name="prunes"/> says so.</summary>
    public static SortedDictionary<string, string?> Difference(
        IReadOnlyDictionary<string, string> present, IReadOnlyDictionary<string, string> wanted, Func<string, bool>? prunes = null) => new(
        wanted.Keys.Concat(prunes is null ? [] : present.Keys.Except(wanted.Keys).Where(prunes))
            .Where(name => present.GetValueOrDefault(name) != wanted.GetValueOrDefault(name))
            .ToDictionary(name => name, name => wanted.GetValueOrDefault(name)),
        StringComparer.Ordinal);

    /// <summary>Such as <c>retention.ms 7 d -> 3 d</c>.</summary>
    public static string Changes(IReadOnlyDictionary<string, string> present, IReadOnlyDictionary<string, string?> changes) =>
        List(changes.Select(change => $"{change.Key} {Step(change.Key, present.GetValueOrDefault(change.Key), change.Value)}"));

    public static string Step(string name, string? before, string? after) => $"{Typed(name, before)} -> {Typed(name, after)}";

    public static string Values(IEnumerable<KeyValuePair<string, string>> values) =>
        List(values.OrderBy(value => value.Key, StringComparer.Ordinal).Select(value => $"{value.Key} {Typed(value.Key, value.Value)}"));

    public static string List(params IEnumerable<string?> parts) => string.Join(", ", parts.Where(part => !string.IsNullOrEmpty(part)));

    /// <summary>Returns an entry without its null and empty parts.</summary>
    public static JsonObject Entry(params IEnumerable<(string Key, JsonNode? Value)> fields) => new(
        fields.Where(field => field.Value is not (null or JsonObject { Count: 0 } or JsonArray { Count: 0 }))
            .Select(field => KeyValuePair.Create(field.Key, field.Value)));

    public static JsonObject Settings(IEnumerable<KeyValuePair<string, string>> values) =>
        Entry(values.OrderBy(value => value.Key, StringComparer.Ordinal).Select(value => (value.Key, Json(value.Key, value.Value))));

    public static JsonNode? Json(string name, string stored) => Typed(name, stored) switch
    {
        "true" => true,
        "false" => false,
        var text when int.TryParse(text, CultureInfo.InvariantCulture, out int number) && $"{number}" == text => number,
        var text => text,
    };

    private static string Typed(string name, string? stored) => stored is null ? "unset" : SettingUnits.ToTyped(name, stored);
}
