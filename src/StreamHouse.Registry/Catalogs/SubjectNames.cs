using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Registry.Catalogs;

/// <summary>The rules for the names of subjects.</summary>
internal static class SubjectNames
{
    /// <summary>Stands for the whole registry, where settings are concerned.</summary>
    public const string Global = "";

    private const int CharsMax = Acl.SubjectLengthMax;
    private const string DefaultContext = ":.:", AllContexts = ":*:";

    /// <summary>Returns a client's name as it is stored.</summary>
    /// <exception cref="RegistryException">The name is invalid.</exception>
    public static string Check(string name)
    {
        string plain = WithoutDefaultContext(name);
        return plain.Length is 0 or > CharsMax || plain.Any(char.IsControl) || plain is "__GLOBAL" or "__EMPTY" or "." or ".." or "*"
            || plain.StartsWith(AllContexts, StringComparison.Ordinal) || plain == $":{ContextOf(plain)}:"
            ? throw new RegistryException(
                RegistryError.InvalidSubject,
                "The subject is invalid. "
                + $"It needs 1 to {CharsMax} characters, and no control character. A context alone is no subject. "
                + "__GLOBAL, __EMPTY, ., .., * and the prefix :*: are reserved.")
            : plain;
    }

    /// <summary>Returns a prefix of names as they are stored. Confluent's <c>:*:</c> selects all contexts.</summary>
    public static string PrefixOf(string prefix) =>
        prefix.StartsWith(AllContexts, StringComparison.Ordinal) ? prefix[AllContexts.Length..] : WithoutDefaultContext(prefix);

    /// <summary>Returns the context in a name such as <c>:.test:orders</c>, or a dot.</summary>
    public static string ContextOf(string name) =>
        name.StartsWith(":.", StringComparison.Ordinal) && name.IndexOf(':', 1) is > 0 and var end ? name[1..end] : ".";

    /// <summary>Puts a name into a context, unless it has one.</summary>
    public static string Within(string context, string name) => WithoutDefaultContext(
        name.StartsWith(":.", StringComparison.Ordinal) || name.StartsWith(AllContexts, StringComparison.Ordinal) ? name : $":{context}:{name}");

    /// <summary>Whether the records of a topic may use a subject. Only the name of another topic's keys or values rules that out.</summary>
    public static bool MayServe(string subject, string topic)
    {
        string name = ContextOf(subject) is not "." and var context ? subject[(context.Length + 2)..] : subject;
        return name == $"{topic}-key" || name == $"{topic}-value"
            || !(name.EndsWith("-key", StringComparison.Ordinal) || name.EndsWith("-value", StringComparison.Ordinal));
    }

    private static string WithoutDefaultContext(string name)
    {
        ReadOnlySpan<char> rest = name;
        while (rest.StartsWith(DefaultContext))
        {
            rest = rest[DefaultContext.Length..];
        }
        return rest.Length == name.Length ? name : rest.ToString();
    }
}
