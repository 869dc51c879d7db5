using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Avro;

/// <summary>Collects a fault and its path while a walk returns from it. Each method returns false, which the walk passes on.</summary>
internal struct AvroTrail
{
    private string? _problem;
    private Step? _outermost;

    public bool Fail(string problem)
    {
        (_problem, _outermost) = (problem, null);
        return false;
    }

    public bool InField(string name) => Add(name, 0);

    public bool InItem(long index) => Add(null, index);

    /// <summary>The key of an entry is part of the payload, so the path hides it.</summary>
    public bool InEntry() => Add("*", 0);

    public readonly PayloadFault ToFault()
    {
        const int CharsMax = 500;
        string path = "$";
        Step? step = _outermost;
        for (; step is not null && path.Length < CharsMax; step = step.Inner)
        {
            path += step.Name is null ? $"[{step.Index}]" : $".{step.Name}";
        }
        return new PayloadFault(step is null ? path : path + "...", _problem!);
    }

    private bool Add(string? name, long index)
    {
        _outermost = new Step(name, index, _outermost);
        return false;
    }

    private sealed record Step(string? Name, long Index, Step? Inner);
}
