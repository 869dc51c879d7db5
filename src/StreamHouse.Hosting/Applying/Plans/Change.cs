using StreamHouse.Contracts;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Hosting.Applying.Plans;

/// <summary>What a change does.</summary>
internal enum Verb
{
    Create,
    Alter,
    Delete,
}

/// <summary>The origin of a change or a problem in the file. A deletion has no entry, and names the line of its section.</summary>
internal readonly record struct Place(Entry? Entry, int Line)
{
    public static Place Of(Entry entry, string key = "") => new(entry, entry.LineOf(key));
}

/// <summary>One step that brings the server closer to the file.</summary>
internal sealed record Change(Place Place, Verb Verb, string Kind, string Name, string Details, Func<Task> MakeAsync)
{
    /// <summary>What the step can lose, as a sentence. Null for nothing.</summary>
    public string? Loss { get; init; }

    /// <summary>Whether the step deletes something that all agent groups of a fleet share.</summary>
    public bool DeletesShared { get; init; }

    /// <summary>The claims of what the step prunes.</summary>
    public IReadOnlyList<string> Pruned { get; init; } = [];

    /// <summary>Changes with the same batch are made together, when the first of them is. Null for a change of its own.</summary>
    public object? Batch { get; init; }

    public string Description => $"{FieldValues.WordOf(Verb)} {Kind} {Name}{(Details.Length > 0 ? ": " : "")}{Details}";
}

/// <summary>Why the server cannot follow a part of the file. A warning has the code <see cref="BrokerErrorCode.None"/>.</summary>
internal sealed record Problem(Place Place, BrokerErrorCode Code, string Message)
{
    public string Message { get; } = AuditEvent.Shorten(Message, 2000);
}
