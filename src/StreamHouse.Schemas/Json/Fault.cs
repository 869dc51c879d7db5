using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Json;

/// <summary>A fault whose path is not built yet. A comparison discards most faults, because it tries alternatives.</summary>
/// <param name="Rule">The rule.</param>
/// <param name="Reader">The reader's schema.</param>
/// <param name="Step">The keyword within that schema, or nothing.</param>
/// <param name="Problem">A sentence without its full stop.</param>
internal sealed record Fault(string Rule, SchemaNode Reader, string Step, string Problem)
{
    public SchemaFault ToSchemaFault() => new(Rule, Step.Length == 0 ? Reader.Path : $"{Reader.Path}/{Step}", $"{Problem} (at {Reader.Path}).");
}
