using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Avro;

/// <summary>Decides whether one schema reads all that another writes. Verdicts, rules and paths are those of Avro's library for Java.</summary>
internal sealed class AvroComparison
{
    private const int DepthMax = 1000;
    private const int StepsMax = 2_000_000;
    private const int StepsPerObject = 5;

    // A pair that is still being compared counts as compatible, which ends recursion.
    private readonly Dictionary<(AvroType, AvroType), Fault[]> _known = [];
    private readonly List<Fault> _warnings = [];
    private Fault? _refusal;
    private bool _checksDefaults;
    private long _defaultStepsLeft = StepsMax;
    private int _steps;
    private int _depth;

    public static IReadOnlyList<SchemaFault> FindFaults(AvroType reader, AvroType writer)
    {
        AvroComparison comparison = new();
        Fault[] faults = comparison.Compare(reader, writer, new Place(null));
        return [.. (comparison._refusal is { } refusal ? [refusal] : faults).Select(fault => fault.Describe(fault.Place.PathOfJava()))];
    }

    public static IReadOnlyList<SchemaFault> FindWarnings(AvroType later, AvroType earlier)
    {
        AvroComparison comparison = new() { _checksDefaults = true };
        comparison.Compare(later, earlier, new Place(null));
        return [.. comparison._warnings.Select(warning => warning.Describe(warning.Place.Path()))];
    }

    private Fault[] Compare(AvroType reader, AvroType writer, Place place)
    {
        if (reader == writer || !Spend(1))
        {
            return [];
        }
        if (reader.Kind <= AvroKind.String && writer.Kind <= AvroKind.String)
        {
            return CompareAnew(reader, writer, place);
        }
        if (!_known.TryGetValue((reader, writer), out Fault[]? faults))
        {
            _known[(reader, writer)] = [];
            _depth++;
            _known[(reader, writer)] = faults = Spend(StepsPerObject) ? CompareAnew(reader, writer, place) : [];
            _depth--;
        }
        return faults;
    }

    private Fault[] CompareAnew(AvroType reader, AvroType writer, Place place)
    {
        if (writer.Kind == AvroKind.Union)
        {
            Fault[] all = [];
            for (int i = 0; i < writer.Branches.Length && Continues(all); i++)
            {
                all = Join(all, Compare(reader, writer.Branches[i], new Place(place, null, i)));
            }
            return all;
        }
        if (reader.Kind == AvroKind.Union)
        {
            return FindBranch(reader, writer, place);
        }
        if (!AvroResolution.KindsMatch(reader, writer))
        {
            return Report("TYPE_MISMATCH", place, $"The reader's type {reader} cannot read the writer's type {writer}.");
        }
        if (reader.Logical != writer.Logical && _warnings.Count < SchemaLimits.FaultsMax)
        {
            object before = writer.Logical ?? (object)"none", after = reader.Logical ?? (object)"none";
            _warnings.AddRange(Report("LOGICAL_TYPE_CHANGED", place,
                $"The logical type changes from {before} to {after}. Stored values are not converted, so their meaning can change."));
        }
        Fault[] faults = AvroResolution.NamesMatch(reader, writer) ? [] : Report(
            "NAME_MISMATCH", new Place(place, "name"), $"The reader's {reader} has neither the name of the writer's {writer}, nor an alias for it.");
        return Join(faults, reader.Kind switch
        {
            AvroKind.Record => CompareFields(reader, writer, place),
            AvroKind.Enum => CompareSymbols(reader, writer, place),
            AvroKind.Array => Compare(reader.Items!, writer.Items!, new Place(place, "items")),
            AvroKind.Map => Compare(reader.Items!, writer.Items!, new Place(place, "values")),
            AvroKind.Fixed when reader.Size != writer.Size => Report("FIXED_SIZE_MISMATCH", new Place(place, "size"),
                $"The reader's {reader} has {reader.Size} bytes, but the writer's has {writer.Size}."),
            _ => [],
        });
    }

    private Fault[] FindBranch(AvroType union, AvroType writer, Place place)
    {
        Fault? cause = null;
        foreach (AvroType branch in union.BranchIndex.CandidatesFor(writer))
        {
            if (!Spend(1))
            {
                return [];
            }
            if (AvroResolution.Matches(branch, writer))
            {
                if (Compare(branch, writer, new Place(place)) is not [Fault first, ..])
                {
                    return [];
                }
                cause ??= first.Cause ?? first;
            }
        }
        return Report("MISSING_UNION_BRANCH", place, $"No branch of the reader's union can read the writer's type {writer}.", cause);
    }

    private Fault[] CompareFields(AvroType reader, AvroType writer, Place record)
    {
        Fault[] faults = [];
        for (int i = 0; i < reader.Fields.Length && Continues(faults) && Spend(1 + reader.Fields[i].Aliases.Length); i++)
        {
            AvroField field = reader.Fields[i];
            Place place = new(record, "fields", i, field.Name);
            int source = AvroResolution.SourceOf(field, writer);
            if (source == AvroResolution.SeveralFields)
            {
                _refusal = new Fault("AMBIGUOUS_FIELD_ALIAS", place, $"Its name and aliases match several fields of the writer's {writer}.");
            }
            else if (source != AvroResolution.NoField)
            {
                faults = Join(faults, Compare(field.Type, writer.Fields[source].Type, new Place(place, "type")));
            }
            else if (field.Default is null)
            {
                // Java files this fault under another rule if the field is an enum with a default of its own.
                (string rule, Place at) = field.Type.DefaultSymbol is null
                    ? ("READER_FIELD_MISSING_DEFAULT_VALUE", place)
                    : ("TYPE_MISMATCH", new Place(place, "type"));
                faults = Join(faults, Report(rule, at, $"The reader's field has no default, and the writer's {writer} lacks it."));
            }
            else if (_checksDefaults && _warnings.Count < SchemaLimits.FaultsMax && !AvroEncoder.HasValidDefault(field, ref _defaultStepsLeft)
                && _defaultStepsLeft >= 0)
            {
                _warnings.AddRange(Report("INVALID_DEFAULT", place, $"The default does not fit the field's type, so old records cannot be read."));
            }
        }
        return faults;
    }

    private Fault[] CompareSymbols(AvroType reader, AvroType writer, Place place)
    {
        const int ShownMax = 5;
        Spend(writer.Symbols.Length);
        string[] missing = [.. writer.Symbols.Where(symbol => !AvroResolution.ReadsSymbol(reader, symbol)).Take(ShownMax + 1)];
        if (missing.Length == 0 || !Spend(10 * StepsPerObject))
        {
            return [];
        }
        string shown = string.Join(", ", missing.Take(ShownMax)) + (missing.Length > ShownMax ? " and more" : "");
        return Report("MISSING_ENUM_SYMBOLS", new Place(place, "symbols"), $"The reader's {reader} has no default, and lacks the writer's {shown}.");
    }

    private Fault[] Report(string rule, Place place, FormattableString problem, Fault? cause = null)
    {
        Spend(StepsPerObject);
        return [new Fault(rule, place, problem, cause)];
    }

    private bool Continues(Fault[] faults) => faults.Length < SchemaLimits.FaultsMax && _refusal is null;

    private static Fault[] Join(Fault[] first, Fault[] second) =>
        first.Length == 0 ? second : second.Length == 0 ? first : [.. first.Concat(second).Take(SchemaLimits.FaultsMax)];

    private bool Spend(int steps)
    {
        if (_refusal is not null)
        {
            return false;
        }
        _steps += steps;
        if (_steps > StepsMax || _depth > DepthMax)
        {
            _refusal = new Fault("SCHEMA_TOO_COMPLEX", new Place(null), $"The schemas are too deep or too complex to be compared.");
        }
        return _refusal is null;
    }

    // A step of a path. A step without a word or an index enters a branch of the reader's union, where Java starts its path anew.
    private sealed class Place(Place? parent, string? word = null, int index = -1, string? fieldName = null)
    {
        private Place? Parent => parent;

        private string Step => (word is null ? "" : $"/{word}") + (index < 0 ? "" : $"/{index}");

        private string? Field => fieldName;

        public string Path() => PathOf(Upwards());

        public string PathOfJava() => PathOf(Upwards().TakeWhile(place => place.Step != ""));

        public string Fields()
        {
            const int ShownMax = 8;
            string[] names = [.. Upwards().Select(place => place.Field).OfType<string>().Take(ShownMax + 1).Reverse()];
            return string.Join('.', names.Length > ShownMax ? ["..", .. names[1..]] : names);
        }

        private static string PathOf(IEnumerable<Place> upwards) => string.Concat(upwards.Reverse().Select(place => place.Step)).PadLeft(1, '/');

        private IEnumerable<Place> Upwards()
        {
            for (Place? place = this; place is not null; place = place.Parent)
            {
                yield return place;
            }
        }
    }

    // Most faults arise while branches are tried, and are dropped. So the text is made late.
    private sealed record Fault(string Rule, Place Place, FormattableString Problem, Fault? Cause = null)
    {
        public SchemaFault Describe(string path) => new(Rule, path, Cause is null ? Sentence() : $"{Sentence()} {Cause.Sentence()}");

        private string Sentence() => (Place.Fields() is { Length: > 0 } name ? $"Field '{name}': " : "") + FormattableString.Invariant(Problem);
    }
}
