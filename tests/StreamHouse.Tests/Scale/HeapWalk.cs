using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace StreamHouse.Tests.Scale;

/// <summary>Adds up the objects that one object keeps alive. Unlike the collector's counters, it does not see other tests.</summary>
internal static class HeapWalk
{
    private static readonly ConcurrentDictionary<Type, FieldInfo[]> Fields = [];

    // A suspended call of .NET's own libraries. It does not tell its type, so it has no known fields.
    private static readonly Type Continuation = Type.GetType("System.Runtime.CompilerServices.Continuation", throwOnError: true)!;

    /// <summary>Returns the bytes by the field through which they were found first.</summary>
    /// <param name="root">The object. It may change meanwhile.</param>
    /// <param name="isLeftOut">Ends the walk at an object.</param>
    public static Dictionary<string, long> From(object root, Func<object, bool> isLeftOut)
    {
        Dictionary<string, long> bytes = [];
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance) { root };
        Queue<(object Value, string Owner)> open = new([(root, "root")]);
        while (open.TryDequeue(out (object Value, string Owner) next))
        {
            bytes[next.Owner] = bytes.GetValueOrDefault(next.Owner) + SizeOf(next.Value);
            Follow(next.Value, next.Owner);
        }
        return bytes;

        void Follow(object value, string owner)
        {
            Type type = value.GetType();
            if (value is Array array && type.GetElementType() is { } element && HasReferences(element))
            {
                foreach (object? item in array)
                {
                    Add(item, element, owner);
                }
            }
            foreach (FieldInfo field in FieldsOf(type))
            {
                bool isOurs = type.Namespace?.StartsWith(nameof(StreamHouse), StringComparison.Ordinal) == true;
                Add(field.GetValue(value), field.FieldType, isOurs ? $"{type.FullName![12..].Split('[')[0]}.{field.Name}" : owner);
            }
        }

        void Add(object? value, Type declared, string owner)
        {
            if (value is not null && declared.IsValueType)
            {
                Follow(value, owner);
            }
            else if (value is not null && !Continuation.IsInstanceOfType(value) && !IsOfProcess(value) && !isLeftOut(value) && seen.Add(value))
            {
                open.Enqueue((value, owner));
            }
        }
    }

    // These lead to the objects of all other tests.
    private static bool IsOfProcess(object value) =>
        value is MemberInfo or Assembly or Module or Thread or ExecutionContext or SynchronizationContext or TaskScheduler
        || value.GetType().Name is "TimerQueue" or "SocketAsyncEngine" || value is MeterListener or Meter or Instrument;

    private static bool HasReferences(Type type) =>
        type.IsValueType ? !type.IsPrimitive && FieldsOf(type).Length > 0 : !type.IsPointer && !type.IsFunctionPointer;

    private static FieldInfo[] FieldsOf(Type type) => Fields.GetOrAdd(type, static type =>
    [
        .. type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .Where(field => HasReferences(field.FieldType) && !(type.Name == "TimerQueueTimer" && field.FieldType == type)),
        .. type.BaseType is { } parent ? FieldsOf(parent) : [],
    ]);

    // The runtime's description of a type has the size of an instance at offset 4. The items of an array come on top.
    private static long SizeOf(object value)
    {
        long items = value switch
        {
            string text => 2L * text.Length,
            Array array => array.LongLength * RuntimeHelpers.SizeOf(array.GetType().GetElementType()!.TypeHandle),
            _ => 0,
        };
        return (Marshal.ReadInt32(value.GetType().TypeHandle.Value, 4) + items + 7) & ~7L;
    }
}
