using StreamHouse.Rpc.V1;
using StreamHouse.Services.Browsing.Decoding;
using StreamHouse.Services.Security.Rules;
using Record = StreamHouse.Records.Record;

namespace StreamHouse.Services.Browsing.Showing;

/// <summary>Chooses the lens for each record of a topic. A dead letter also gets the present masks of its origins. Not thread-safe.</summary>
internal sealed class RecordLenses(AccessRules rules, string topic, ShownDecoding wanted, IRegisteredSchemas? schemas)
{
    // Producers choose the headers, and each new combination of origins compiles its patterns.
    private const int CombinationsMax = 256;

    private static readonly RecordRules HideAll = new("", Masks: new StoredMasks([], [], [@"[\s\S]+"], Key: true));

    private readonly RecordLens _own = new(CompiledRules.Of(rules.Records.GetValueOrDefault(topic)), wanted, topic, schemas);
    private readonly LetterOrigins _origins = new(rules);
    private readonly Dictionary<string, CompiledRules> _combinations = [];

    // Each lens has buffers, so only one for letters is kept.
    private (string Origins, RecordLens Lens)? _last;

    public RecordLens For(scoped in Record record)
    {
        List<string> origins = _origins.FindMasked(record);
        if (origins.Count == 0 || (origins is [var only] && only == topic))
        {
            return _own;
        }
        string key = origins.Count == 1 ? origins[0] : string.Join(',', origins);
        if (_last is not { } last || last.Origins != key)
        {
            last = (key, new RecordLens(Compile(key, origins), wanted, origins[0], schemas));
            _last = last;
        }
        return last.Lens;
    }

    private CompiledRules Compile(string key, List<string> origins)
    {
        if (_combinations.TryGetValue(key, out CompiledRules? known))
        {
            return known;
        }
        if (origins.Count > LetterOrigins.CountMax || _combinations.Count >= CombinationsMax)
        {
            return CompiledRules.Of(HideAll);
        }
        try
        {
            return _combinations[key] = CompiledRules.Of(rules.Combine(topic, origins));
        }
        catch (FormatException)
        {
            // Together they are more masks than a topic may have.
            return _combinations[key] = CompiledRules.Of(HideAll);
        }
    }
}
