using System.Collections.Concurrent;
using System.Reflection;
using System.Text.RegularExpressions;
using StreamHouse.Broker.Cluster;

namespace StreamHouse.Simulation.Leftovers;

/// <summary>
/// Follows all references from some objects of the product, and sums up the entries of the collections by the field that holds them. So it covers
/// a new structure by itself. Chains of objects, handlers of events and registrations at a token count as collections. Bytes do not.
/// </summary>
internal sealed partial class MemoryCensus
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, Shape?> Shapes = new();

    private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<object, List<string>> _holders = new(ReferenceEqualityComparer.Instance);
    private readonly Queue<(object Value, Shape Shape, Place Place)> _open = new();
    private readonly Dictionary<string, Place> _places = [];

    public Dictionary<string, long> Sizes { get; } = [];

    /// <summary>Counts what the roots hold, except for what an earlier call has counted.</summary>
    public void Add(string name, IEnumerable<object?> roots)
    {
        foreach (object? root in roots)
        {
            Reach(root, new(name, null), isPart: false);
        }
        while (_open.TryDequeue(out (object Value, Shape Shape, Place Place) next))
        {
            Open(next.Value, next.Shape, next.Place);
        }
    }

    /// <summary>Names the fields that lead to a counted one, from there to the root.</summary>
    public IEnumerable<string> FindHolders(string field)
    {
        for (Place? place = _places.GetValueOrDefault(field)?.Holder; place is not null; place = place.Holder)
        {
            yield return place.Field;
        }
    }

    private static Shape? ShapeOf(Type type) => Shapes.GetOrAdd(type, static type => IsFollowed(type) ? new Shape(type) : null);

    private static bool IsOfProduct(Type type) => type.Assembly != typeof(MemoryCensus).Assembly
        && type.Namespace?.Split('.') is ["StreamHouse", not ("Registry" or "Schemas"), ..];

    // The simulated ports lead to other processes, and most types of the runtime lead to what all runs share.
    private static bool IsFollowed(Type type) => type.IsArray ? type.GetElementType() != typeof(byte)
        : type.IsPrimitive || type.IsEnum ? false
        : IsOfProduct(type) || type.IsAssignableTo(typeof(ITimer)) || type.IsAssignableTo(typeof(Delegate))
            || type.Name.StartsWith("<>z__", StringComparison.Ordinal) || Containers().IsMatch($"{type.Namespace}.{Outermost(type).Name}");

    private static bool MayLeadOn(Type type) => !type.IsPointer && !type.IsFunctionPointer
        && (type.IsValueType ? ShapeOf(type) is { Fields.Length: > 0 } : !type.IsSealed || IsFollowed(type));

    private static Type Outermost(Type type) => type.DeclaringType is { } outer ? Outermost(outer) : type;

    [GeneratedRegex(@"^System\.(Collections|Linq|Threading\.(Channels|Tasks\.(Task(?!Sch)|Value|Sources)|Cancellation)|Runtime\.Compiler|ValueTuple|Nullable|Lazy|(ReadOnly)?Memory`)")]
    private static partial Regex Containers();

    // The compiler wraps the names of properties, parameters and locals.
    [GeneratedRegex(@"^<+(\w+)>.*|`\d+$")]
    private static partial Regex Wrapping();

    /// <param name="isPart">Whether the value is reached through the fields of a collection, which has counted its own arrays.</param>
    /// <param name="isCache">Whether to count the value without following its entries.</param>
    private void Reach(object? value, Place place, bool isPart, bool isCache = false)
    {
        // Several parts compare the present view with the one that they have seen last. Only the present one counts, as a root.
        if (value is null || ShapeOf(value.GetType()) is not { } shape || (value is ClusterView && place.Holder is not null))
        {
            return;
        }
        int count = value switch
        {
            Array array => isPart ? 0 : Count(array),

            // Its next task removes those that have ended.
            List<Task> tasks when place.Field == "Broker RunningTasks._tasks" => tasks.Count(static task => !task.IsCompleted),
            _ => shape.Count?.Invoke(value) ?? 0,
        };
        if (count > 0 && IsNewIn(place.Field, value))
        {
            Note(place, count);
        }
        if (!isCache && (shape.IsStruct || _seen.Add(value)))
        {
            _open.Enqueue((value, shape, place));
        }
    }

    private void Note(Place place, int count)
    {
        Sizes[place.Field] = Sizes.GetValueOrDefault(place.Field) + count;
        _places[place.Field] = place;
    }

    private bool IsNewIn(string field, object collection)
    {
        List<string> holders = _holders.TryGetValue(collection, out List<string>? known) ? known : _holders[collection] = [];
        if (holders.Contains(field))
        {
            return false;
        }
        holders.Add(field);
        return true;
    }

    private static int Count(Array array) => array is object?[] references ? references.Count(static entry => entry is not null) : array.Length;

    private void Open(object value, Shape shape, Place place)
    {
        if (value is Array array && MayLeadOn(array.GetType().GetElementType()!))
        {
            foreach (object? entry in array)
            {
                Reach(entry, place, isPart: false);
            }
        }
        foreach ((FieldInfo info, string? name, bool isCache) in shape.Fields)
        {
            if (info.GetValue(value) is not { } held)
            {
                continue;
            }
            Place inner = name is null ? place : new(name, place);
            if (name is not null && held.GetType() == value.GetType())
            {
                Note(inner, 1);
            }
            Reach(held, inner, shape.HasParts, isCache);
        }
    }

    private sealed class Place(string name, Place? holder)
    {
        public string Field => name;

        public Place? Holder => holder;
    }

    /// <summary>How to read the objects of a type.</summary>
    private sealed class Shape
    {
        public Shape(Type type)
        {
            IsStruct = type.IsValueType;
            HasParts = !IsStruct && type.Namespace?.StartsWith("System.", StringComparison.Ordinal) == true;
            List<(FieldInfo Info, string? Name)> fields = [];
            for (Type? level = type; level is not null; level = level.BaseType)
            {
                string? owner = IsOfProduct(level) ? $"{level.Namespace!.Split('.')[1]} {NameOf(level)}" : null;
                fields.AddRange(level.GetFields(OwnFields).Where(f => MayLeadOn(f.FieldType))
                    .Select(f => (f, owner is null ? null : $"{owner}.{Wrapping().Replace(f.Name, "$1")}")));
            }
            Fields = [.. fields.Select(f => (f.Info, f.Name, f.Name is not null && Allowances.IsCache(f.Name)))];
            if (HasParts && type.Namespace!.StartsWith("System.Collections", StringComparison.Ordinal) && type.GetProperty("Count") is { } count)
            {
                Count = collection => (int)count.GetValue(collection)!;
            }
            else if (type.DeclaringType == typeof(CancellationTokenSource) && type.GetField("Callback", OwnFields) is { } callback)
            {
                Count = registration => callback.GetValue(registration) is null ? 0 : 1;
            }
        }

        public bool IsStruct { get; }

        public bool HasParts { get; }

        /// <summary>The fields that may lead to a collection. Only those of the product have a name.</summary>
        public (FieldInfo Info, string? Name, bool IsCache)[] Fields { get; }

        public Func<object, int>? Count { get; }

        // A closure has the name of its class.
        private static string NameOf(Type type) => type.DeclaringType is not { } outer ? Wrapping().Replace(type.Name, "$1")
            : type.Name.StartsWith("<>", StringComparison.Ordinal) ? NameOf(outer)
            : $"{NameOf(outer)}.{Wrapping().Replace(type.Name, "$1")}";
    }
}
