using System.Diagnostics.CodeAnalysis;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace StreamHouse.Client.Administration;

/// <summary>
/// How streamctl and the HTTP API write the client's records. A field has its property's name, unless an attribute gives another. An enum is a
/// word in kebab case, and a duration is in seconds. A partition, and the counts of a queue, add their own fields to the record that has them.
/// </summary>
[RequiresUnreferencedCode(UsesReflection)]
[RequiresDynamicCode(UsesReflection)]
internal static class AnswerJson
{
    private const string UsesReflection = "Only the programs use this, and they are not trimmed.";

    private static readonly DefaultJsonTypeInfoResolver Resolver = new() { Modifiers = { Reshape } };

    /// <summary>Returns new options. They have no HTML escapes, because an answer never becomes part of a web page.</summary>
    public static JsonSerializerOptions NewOptions() =>
        AddTo(new() { PropertyNamingPolicy = JsonNamingPolicy.CamelCase, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    /// <summary>Applies these rules to the types that the options do not know yet.</summary>
    public static JsonSerializerOptions AddTo(JsonSerializerOptions options)
    {
        options.Converters.Add(new JsonStringEnumConverter(JsonNamingPolicy.KebabCaseLower));
        options.TypeInfoResolverChain.Insert(options.TypeInfoResolverChain.Count(known => known is JsonSerializerContext), Resolver);
        return options;
    }

    private static void Reshape(JsonTypeInfo record)
    {
        if (record.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }
        JsonPropertyInfo[] fields = [.. record.Properties.Where(p => p.Get is not null).SelectMany(p => FieldsOf(record, p))];
        record.Properties.Clear();
        Array.ForEach(fields, record.Properties.Add);
    }

    private static IEnumerable<JsonPropertyInfo> FieldsOf(JsonTypeInfo record, JsonPropertyInfo property)
    {
        if (property.PropertyType == typeof(TimeSpan))
        {
            return [Field(property, $"{property.Name}Seconds", typeof(double), duration => ((TimeSpan)duration).TotalSeconds)];
        }
        if (property.PropertyType == typeof(TopicPartition) || property.PropertyType == typeof(QueueRecordCounts))
        {
            return Resolver.GetTypeInfo(property.PropertyType, record.Options).Properties.Select(p => Field(p, p.Name, p.PropertyType, p.Get!));
        }
        return [property];

        JsonPropertyInfo Field(JsonPropertyInfo source, string name, Type type, Func<object, object?> read)
        {
            JsonPropertyInfo field = record.CreateJsonPropertyInfo(type, name);
            field.Get = owner => read(property.Get!(owner)!);
            field.IsGetNullable = false;
            field.IsSetNullable = false;
            field.AttributeProvider = source.AttributeProvider;
            return field;
        }
    }
}
