namespace StreamHouse.Schemas.Json;

// The rules of objects and arrays.
internal sealed partial class SchemaComparer
{
    private IEnumerable<Fault> CompareObjects(Conjunction writer, SchemaNode reader) => CompareNamed(writer, reader)
        .Concat(CompareUnnamed(writer, reader))
        .Concat(CompareRequired(writer, reader))
        .Concat(CompareDependencies(writer, reader))
        .Concat(LimitRules.CompareCounts(writer.Properties, reader.Limits.Properties, reader, "Properties"));

    private Conjunction PropertyOf(Conjunction writer, string name) => _conjunctions.Of(writer.SchemasOf(name));

    /// <summary>Compares the properties that either side declares.</summary>
    private IEnumerable<Fault> CompareNamed(Conjunction writer, SchemaNode reader)
    {
        bool limitsOthers = reader.AdditionalProperties is not null || reader.PatternProperties.Length > 0;
        foreach (string name in reader.Properties.Keys.Union(limitsOthers ? writer.Parts.SelectMany(part => part.Properties.Keys) : []))
        {
            Conjunction written = PropertyOf(writer, name);
            Fault[] faults = First(Conjunction.SchemasOf(reader, name, _budget).SelectMany(schema => Compare(written, schema)));
            if (faults.Length == 0)
            {
                continue;
            }

            string shown = CompactJson.Shown(name), step = SchemaNode.StepOf("properties", shown);
            if (!reader.Properties.ContainsKey(name))
            {
                faults = reader.AdditionalProperties?.Types == JsonTypes.None && reader.PatternProperties.Length == 0
                    ? [new("PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL", reader, step,
                        $"The writer has '{shown}', but the reader's closed object lacks it")]
                    : [new("PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", reader, step,
                        $"The writer's '{shown}' does not fit the reader's schema for other properties")];
            }
            else if (!writer.Parts.Exists(part => part.Properties.ContainsKey(name)))
            {
                faults = Includes(SchemaNode.Anything, written.Parts.FirstOrDefault(SchemaNode.Anything))
                    ? [new("PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", reader, step,
                        $"The reader declares '{shown}', but the writer's object is open and allows any value under that name")]
                    : [new("PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", reader, step,
                        $"The reader's '{shown}' refuses values that the writer allows for other properties")];
            }

            foreach (Fault fault in faults)
            {
                yield return fault;
            }
        }
    }

    /// <summary>Compares the properties that neither side declares. Patterns that differ in their text may match the same names.</summary>
    private IEnumerable<Fault> CompareUnnamed(Conjunction writer, SchemaNode reader)
    {
        HashSet<string> readPatterns = [.. reader.PatternProperties.Select(pair => pair.Pattern.Text)];
        foreach ((Pattern pattern, SchemaNode schema) in reader.PatternProperties)
        {
            _budget.SpendOn(pattern.Text);
            _budget.Spend(writer.Parts.Sum(part => 1L + part.PatternProperties.Length));
            SchemaNode[] twins =
                [.. writer.Parts.SelectMany(part => part.PatternProperties).Where(p => p.Pattern.Text == pattern.Text).Select(p => p.Schema)];
            Fault[] faults = twins.Length > 0 ? Compare(_conjunctions.Of(twins), schema)
                : OthersFit(writer, schema, []) ? []
                : [new("PATTERN_PROPERTY_ADDED", schema, "",
                    "The reader limits properties by a new pattern, but the writer allows other values there")];
            foreach (Fault fault in faults)
            {
                yield return fault;
            }
        }

        if (reader.AdditionalProperties is { } additional && !OthersFit(writer, additional, readPatterns))
        {
            yield return additional.Types == JsonTypes.None
                ? new("ADDITIONAL_PROPERTIES_REMOVED", additional, "", "The reader's object is closed, but the writer allows other properties")
                : new("ADDITIONAL_PROPERTIES_NARROWED", additional, "", "The reader refuses values that the writer allows for other properties");
        }

        if (reader.PropertyNames is { } names && !Includes(_conjunctions.Of(writer.Parts.Select(part => part.PropertyNames).Append(Strings)), names)
            && !writer.Parts.Exists(part => part is { AdditionalProperties.Types: JsonTypes.None, PatternProperties: [] }
                && part.Properties.Keys.All(name => _evaluator.AcceptsName(names, name))))
        {
            yield return new("PROPERTY_NAMES_NARROWED", names, "", "The reader refuses names of properties that the writer allows");
        }
    }

    /// <summary>Whether the writer's undeclared properties fit a schema, except those that match one of the given patterns.</summary>
    private bool OthersFit(Conjunction writer, SchemaNode schema, HashSet<string> except) => writer.Parts.Exists(part =>
    {
        _budget.Spend(part.PatternProperties.Sum(pair => 1L + (pair.Pattern.Text.Length / 32)));
        return Includes(part.AdditionalProperties ?? SchemaNode.Anything, schema)
            && part.PatternProperties.All(pair => except.Contains(pair.Pattern.Text) || Includes(pair.Schema, schema));
    });

    private IEnumerable<Fault> CompareRequired(Conjunction writer, SchemaNode reader) => Missing(writer, reader.Required).Select(name => new Fault(
        writer.Parts.Exists(part => part.Properties.ContainsKey(name))
            ? "REQUIRED_ATTRIBUTE_ADDED"
            : "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL",
        reader, "required", $"The reader requires '{CompactJson.Shown(name)}', but the writer may omit it"));

    private IEnumerable<string> Missing(Conjunction writer, string[] names) => names.Where(name =>
    {
        _budget.SpendOn(name);
        return !writer.Required.Contains(name);
    });

    private IEnumerable<Fault> CompareDependencies(Conjunction writer, SchemaNode reader)
    {
        foreach (string name in reader.DependentRequired.Keys.Union(reader.DependentSchemas.Keys).Where(name => PropertyOf(writer, name).Types != 0))
        {
            Conjunction having = Having(writer, name);
            foreach (string missing in Missing(having, reader.DependentRequired.GetValueOrDefault(name, [])))
            {
                string rule =
                    writer.Parts.Exists(part => part.DependentRequired.ContainsKey(name)) ? "DEPENDENCY_ARRAY_EXTENDED" : "DEPENDENCY_ARRAY_ADDED";
                yield return new(rule, reader, "",
                    $"The reader requires '{CompactJson.Shown(missing)}' with '{CompactJson.Shown(name)}', but the writer does not");
            }

            foreach (Fault fault in reader.DependentSchemas.TryGetValue(name, out SchemaNode? schema) ? Compare(having, schema) : [])
            {
                yield return fault;
            }
        }
    }

    /// <summary>Returns the writer's objects that have a property.</summary>
    private Conjunction Having(Conjunction writer, string name)
    {
        IEnumerable<string> names = writer.Parts.SelectMany(part => part.DependentRequired.GetValueOrDefault(name, [])).Append(name);
        IEnumerable<SchemaNode?> schemas = writer.Parts.Select(part => part.DependentSchemas.GetValueOrDefault(name));
        return _conjunctions.Of([.. writer.Parts, .. names.Select(_conjunctions.Requiring), .. schemas]);
    }

    private IEnumerable<Fault> CompareArrays(Conjunction writer, SchemaNode reader)
    {
        int declared = writer.Parts.Select(part => part.PrefixItems.Length).DefaultIfEmpty().Max();
        int positions = Math.Max(declared, reader.PrefixItems.Length);
        for (int i = 0; i <= positions && i < writer.Items.Max && reader.ItemAt(i) is { } read; i++)
        {
            _budget.Spend(writer.Parts.Count);
            Conjunction written = _conjunctions.Of(writer.Parts.Select(part => part.ItemAt(i)));
            Fault[] faults = Compare(written, read);
            if (faults.Length > 0 && read.Types == JsonTypes.None)
            {
                string rule = i < declared ? "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL" : "ADDITIONAL_ITEMS_REMOVED";
                faults = [new(rule, read, "", $"The writer allows an item at index {i}, but the reader does not")];
            }
            else if (faults.Length > 0 && i < reader.PrefixItems.Length && written.Parts.Count == 0)
            {
                faults = [new("ITEM_ADDED_TO_OPEN_CONTENT_MODEL", read, "", $"The reader limits the item at index {i}, but the writer does not")];
            }

            foreach (Fault fault in faults)
            {
                yield return fault;
            }
        }

        foreach (Fault fault in LimitRules.CompareCounts(writer.Items, reader.Limits.Items, reader, "Items"))
        {
            yield return fault;
        }

        if (reader.Limits.HasUniqueItems && writer.Items.Max > 1 && !writer.Parts.Exists(part => part.Limits.HasUniqueItems))
        {
            yield return new("UNIQUE_ITEMS_ADDED", reader, "uniqueItems", "The reader demands unique items, but the writer allows repeated ones");
        }

        CountRange count = reader.Limits.Contains;
        if (reader.Contains is { } wanted && count != CountRange.Any && !writer.Parts.Exists(part => part.Contains is { } given
            && part.Limits.Contains.Min >= count.Min && Includes(given, wanted)
            && (writer.Items.Max <= count.Max || (part.Limits.Contains.Max <= count.Max && Includes(wanted, given)))))
        {
            yield return new("CONTAINS_NARROWED", wanted, "", "The writer allows arrays that do not fit the reader's 'contains'");
        }
    }
}
