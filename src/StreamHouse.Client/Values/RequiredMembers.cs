using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace StreamHouse.Client.Values;

/// <summary>Makes System.Text.Json refuse a value that lacks a member, where it would invent a 0 or a null.</summary>
internal static class RequiredMembers
{
    /// <summary>Returns a copy of read-only options that requires each member that is neither nullable nor has a default.</summary>
    public static JsonSerializerOptions AddTo(JsonSerializerOptions lenient)
    {
        // Such a writer leaves out every 0 itself.
        if (lenient.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingDefault)
        {
            return lenient;
        }
        JsonSerializerOptions strict = new(lenient)
        {
            RespectRequiredConstructorParameters = true,
            TypeInfoResolver = lenient.TypeInfoResolver!.WithAddedModifier(type => Require(type, lenient)),
        };
        strict.MakeReadOnly();
        return strict;
    }

    /// <summary>Whether a member is required, or else is not nullable and has no default in the constructor.</summary>
    public static bool IsNeeded(JsonPropertyInfo member) => member.IsRequired || LacksDefault(member);

    private static bool LacksDefault(JsonPropertyInfo member) => member.AssociatedParameter is { } parameter
        ? !parameter.HasDefaultValue && !parameter.IsNullable
        : member.Set is not null && !member.IsSetNullable;

    private static void Require(JsonTypeInfo type, JsonSerializerOptions lenient)
    {
        if (type.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }
        JsonTypeInfo declared = lenient.GetTypeInfo(type.Type);
        Lazy<object?> blank = new(() => BlankOf(declared));
        foreach (JsonPropertyInfo member in type.Properties)
        {
            bool isDeclared = declared.Properties.Any(other => other.Name == member.Name && other.IsRequired);
            bool isAlwaysWritten = member is { Get: not null, ShouldSerialize: null, IsExtensionData: false };
            member.IsRequired = isDeclared || (isAlwaysWritten && LacksDefault(member) && !IsSetByItsClass(member) && !HasInitializer(member, blank));
        }
    }

    // Its constructor gives it a value, perhaps from other members.
    private static bool IsSetByItsClass(JsonPropertyInfo member) =>
        member is { AssociatedParameter: null, AttributeProvider: PropertyInfo { SetMethod: null } or FieldInfo { IsInitOnly: true } };

    // Only an instance shows the initializers of its class.
    private static object? BlankOf(JsonTypeInfo type)
    {
        try
        {
            return type.CreateObject is { } create ? create() : JsonSerializer.Deserialize("{}"u8, type);
        }
        catch (Exception)
        {
            // A constructor may refuse empty arguments.
            return null;
        }
    }

    private static bool HasInitializer(JsonPropertyInfo member, Lazy<object?> blank)
    {
        try
        {
            return member.AssociatedParameter is null && blank.Value is { } instance && !IsZero(member.Get!(instance));
        }
        catch (Exception)
        {
            // A getter may refuse to run before its setter.
            return false;
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The struct exists, and none of its constructors runs.")]
    private static bool IsZero(object? value) =>
        value is null || (value is ValueType && value.Equals(RuntimeHelpers.GetUninitializedObject(value.GetType())));
}
