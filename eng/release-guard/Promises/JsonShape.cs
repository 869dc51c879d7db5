using System.Collections;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace StreamHouse.ReleaseGuard.Promises;

/// <summary>Lists the paths and types of the JSON that a serializer makes of a type. The names of classes do not travel, and are left out.</summary>
internal sealed class JsonShape(JsonSerializerOptions options)
{
    public static IEnumerable<string> ValuesOf(Type choice) =>
        Enum.GetNames(choice).Select(name => $"enum {choice.Name}.{name} = {Enum.Parse(choice, name):D}");

    public IEnumerable<string> Read(string path, Type type) => Read(path, type, []);

    private IEnumerable<string> Read(string path, Type type, ImmutableList<Type> parents)
    {
        if (Nullable.GetUnderlyingType(type) is { } plain)
        {
            return Read($"{path}?", plain, parents);
        }
        if (type.IsEnum)
        {
            JsonValueKind kind = JsonSerializer.SerializeToElement(Enum.GetValues(type).GetValue(0), type, options).ValueKind;
            return [$"{path}: {type.Name} as {kind}", .. ValuesOf(type)];
        }
        if (parents.Contains(type))
        {
            return [$"{path}: like its parent {parents.IndexOf(type)}"];
        }
        JsonTypeInfo json = options.GetTypeInfo(type);
        return ItemTypesOf(json) switch
        {
            [Type item] => Read($"{path}[]", item, parents),
            [Type key, Type value] => [.. Read($"{path}{{key}}", key, parents), .. Read($"{path}{{}}", value, parents)],
            _ when json.Kind == JsonTypeInfoKind.Object => ReadObject(path, json, parents.Add(type)),
            _ when type == typeof(byte[]) || type == typeof(ReadOnlyMemory<byte>) => [$"{path}: bytes"],
            _ => [$"{path}: {type.Name}"],
        };
    }

    private List<string> ReadObject(string path, JsonTypeInfo json, ImmutableList<Type> parents)
    {
        string subject = $"{path}: object";
        List<string> facts = [subject];

        // The receiver ignores computed properties.
        foreach (JsonPropertyInfo property in json.Properties.Where(p => p.Set is not null || p.AssociatedParameter is not null))
        {
            facts.AddRange(Read($"{path}.{property.Name}", property.PropertyType, parents));
            if (property.IsRequired || IsConstructorArgument(property))
            {
                facts.Add(Comparison.Demand(subject, property.Name));
            }
        }
        return facts;
    }

    // The serializer does not call the constructor of a struct, so AssociatedParameter would miss those.
    private static bool IsConstructorArgument(JsonPropertyInfo property) =>
        !property.IsSetNullable && property.DeclaringType.GetConstructors().SelectMany(constructor => constructor.GetParameters())
            .Any(parameter => !parameter.HasDefaultValue && property.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase));

    private static Type[] ItemTypesOf(JsonTypeInfo json) => json.Kind switch
    {
        JsonTypeInfoKind.Enumerable => [json.ElementType!],
        JsonTypeInfoKind.Dictionary => [json.KeyType!, json.ElementType!],

        // A collection with its own converter has no kind.
        _ => json.Type.IsAssignableTo(typeof(IEnumerable)) ? json.Type.GenericTypeArguments : [],
    };
}
