using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace StreamHouse.Client.Values;

/// <summary>Changes System.Text.Json's defaults where they would silently drop data.</summary>
internal static class JsonContracts
{
    /// <summary>Returns a copy of options that writes public fields, reads what it has written, and refuses a member that it would write in part.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimming turns the switch off.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Trimming turns the switch off.")]
    public static JsonSerializerOptions Lossless(JsonSerializerOptions given)
    {
        IJsonTypeInfoResolver resolver = given.TypeInfoResolver
            ?? (JsonSerializer.IsReflectionEnabledByDefault ? new DefaultJsonTypeInfoResolver() : JsonTypeInfoResolver.Combine());
        resolver = resolver.WithAddedModifier(DropDelegateFields).WithAddedModifier(GuardDerived).WithAddedModifier(AddHiddenSetters);
        JsonSerializerOptions options = new(given) { IncludeFields = true, TypeInfoResolver = resolver };
        options.MakeReadOnly();
        return options;
    }

    /// <summary>Whether a value of a derived class would be written with only the members of this type.</summary>
    public static bool HidesDerived(JsonTypeInfo type) => type is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null, Type.IsSealed: false };

    // A callback is no data, and JSON would refuse the whole value because of it.
    private static void DropDelegateFields(JsonTypeInfo type)
    {
        for (int at = type.Properties.Count - 1; at >= 0; at--)
        {
            JsonPropertyInfo member = type.Properties[at];
            if (member.PropertyType.IsAssignableTo(typeof(Delegate)) && member is { CustomConverter: null, AttributeProvider: FieldInfo })
            {
                type.Properties.RemoveAt(at);
            }
        }
    }

    // Without a public setter, a member would be written and then read as 0 or as empty.
    private static void AddHiddenSetters(JsonTypeInfo type)
    {
        foreach (JsonPropertyInfo member in type.Properties)
        {
            bool isReadable = !member.PropertyType.IsAbstract || member.PropertyType.IsAssignableTo(typeof(IEnumerable));
            bool isIgnored = (member.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.WhenReading;
            if (!isReadable || isIgnored || member is not { Get: not null, Set: null, AssociatedParameter: null, IsExtensionData: false })
            {
                continue;
            }

            // A setter would make the options write the member after all.
            bool isLeftOut = member.AttributeProvider is FieldInfo ? type.Options.IgnoreReadOnlyFields : type.Options.IgnoreReadOnlyProperties;
            if (!isLeftOut)
            {
                member.Set = HiddenSetterOf(member.AttributeProvider);
            }
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "If trimming has hidden the field, the member keeps its initial value.")]
    private static Action<object, object?>? HiddenSetterOf(ICustomAttributeProvider? member) => member switch
    {
        FieldInfo field => field.SetValue,
        PropertyInfo { SetMethod: not null } property => property.SetValue,
        PropertyInfo property =>
            HiddenSetterOf(property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic)),
        _ => null,
    };

    private static void GuardDerived(JsonTypeInfo declared)
    {
        if (!HidesDerived(declared))
        {
            return;
        }
        Action<object>? own = declared.OnSerializing;
        declared.OnSerializing = value =>
        {
            if (value.GetType() != declared.Type && LosesMembers(declared, NamedType.WithoutProxy(value.GetType())))
            {
                (string actual, string wanted) = (value.GetType().Name, declared.Type.Name);
                throw new ArgumentException(
                    $"A member of type {wanted} holds a {actual}, whose own members would be lost. "
                    + $"Put [JsonDerivedType(typeof({actual}), \"{actual}\")] on {wanted}.");
            }
            own?.Invoke(value);
        };
    }

    private static bool LosesMembers(JsonTypeInfo declared, Type actual) => !declared.Options.TryGetTypeInfo(actual, out JsonTypeInfo? whole)
        || whole.Properties.Any(member => member.Get is not null && declared.Properties.All(kept => kept.Name != member.Name));
}
