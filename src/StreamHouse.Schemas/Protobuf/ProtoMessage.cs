namespace StreamHouse.Schemas.Protobuf;

/// <summary>A message with resolved fields. It does not change after its file has been built.</summary>
internal sealed class ProtoMessage(string fullName)
{
    private const int TableNumbersMax = 256;

    private readonly Dictionary<int, ProtoField> _byLargeNumber = [];
    private ProtoField?[] _byNumber = [];
    private Dictionary<string, ProtoField>? _byName;

    /// <summary>The name with its package, without a leading dot.</summary>
    public string FullName => fullName;

    public IReadOnlyList<ProtoField> Fields { get; private set; } = [];

    /// <summary>The numbers of the fields that are zero or an empty list if a payload lacks them. Use it only on a built file.</summary>
    public int[] NeverAbsent => field ??= [.. Fields.Where(one => one.OmitsZero || one.IsRepeated).Select(one => one.Number)];

    /// <summary>The messages that it declares, in the descriptor's order. Map entries are among them.</summary>
    public List<ProtoMessage> Nested { get; } = [];

    public bool IsMapEntry { get; set; }

    public NumberRanges ExtensionRanges { get; set; } = NumberRanges.None;

    public ProtoField[] Required { get; private set; } = [];

    /// <param name="fields">Fields with distinct numbers.</param>
    public void SetFields(IReadOnlyList<ProtoField> fields)
    {
        Fields = fields;
        _byNumber = new ProtoField?[Math.Min(TableNumbersMax, 4 * fields.Count + 1)];
        foreach (ProtoField field in fields)
        {
            if ((uint)field.Number < _byNumber.Length)
            {
                _byNumber[field.Number] = field;
            }
            else
            {
                _byLargeNumber[field.Number] = field;
            }
        }
    }

    public void SetRequired(ProtoField[] required)
    {
        Required = required;
        for (int i = 0; i < required.Length; i++)
        {
            required[i].RequiredIndex = i;
        }
    }

    public ProtoField? Find(int number) =>
        (uint)number < _byNumber.Length ? _byNumber[number] : _byLargeNumber.TryGetValue(number, out ProtoField? field) ? field : null;

    /// <summary>Finds a field by its name, or else by its name in JSON.</summary>
    public ProtoField? Find(string name)
    {
        if (Volatile.Read(ref _byName) is not { } byName)
        {
            byName = Fields.ToDictionary(field => field.Name);
            foreach (ProtoField field in Fields)
            {
                byName.TryAdd(field.JsonName, field);
            }
            Volatile.Write(ref _byName, byName);
        }
        return byName.GetValueOrDefault(name);
    }
}

/// <summary>An enum.</summary>
internal sealed class ProtoEnum
{
    public ProtoEnum(string fullName, IEnumerable<(string Name, int Number)> values)
    {
        FullName = fullName;
        foreach ((string name, int number) in values)
        {
            Names.TryAdd(number, name);
            Numbers.TryAdd(name, number);
        }
    }

    public string FullName { get; }

    /// <summary>The first name of each number.</summary>
    public Dictionary<int, string> Names { get; } = [];

    public Dictionary<string, int> Numbers { get; } = [];
}
