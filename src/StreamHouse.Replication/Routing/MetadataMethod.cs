using System.Buffers;
using System.Reflection;
using System.Text.Json;

namespace StreamHouse.Replication.Routing;

/// <summary>A method of <see cref="IClusterMetadata"/> as JSON: an object whose only field is the method, with an object of its arguments.</summary>
internal sealed class MetadataMethod
{
    private static readonly string[] ReadingVerbs = ["Count", "Fetch", "Filter", "Find", "Has", "List", "Measure", "Owns", "Read"];

    private static readonly Dictionary<string, MetadataMethod> ByName = typeof(IClusterMetadata).GetInterfaces().SelectMany(port => port.GetMethods())
        .Where(m => !m.IsSpecialName && !m.GetParameters().Any(p => p.ParameterType.IsAssignableTo(typeof(Delegate))))
        .ToDictionary(m => m.Name, m => new MetadataMethod(m));

    private readonly MethodInfo _method;
    private readonly ParameterInfo[] _parameters;
    private readonly Type? _result;
    private readonly int _token;

    private MetadataMethod(MethodInfo method)
    {
        (_method, _parameters, _result) = (method, method.GetParameters(), method.ReturnType.GenericTypeArguments.FirstOrDefault());
        _token = Array.FindIndex(_parameters, p => p.ParameterType == typeof(CancellationToken));
        IsRead = IsNameOfRead(method.Name);
    }

    /// <summary>Whether it changes nothing, so that it may be repeated and needs no order.</summary>
    public bool IsRead { get; }

    /// <summary>Turns a task of <see cref="ReadResult"/> into the type that the method returns.</summary>
    public Func<Task<object?>, Task> Cast => field ??= _result is null
        ? static task => task
        : typeof(MetadataMethod).GetMethod(nameof(CastAsync), BindingFlags.NonPublic | BindingFlags.Static)!.MakeGenericMethod(_result)
            .CreateDelegate<Func<Task<object?>, Task>>();

    private PropertyInfo ResultProperty => field ??= _method.ReturnType.GetProperty(nameof(Task<>.Result))!;

    public static bool IsNameOfRead(string name) => Array.Exists(ReadingVerbs, verb => name.StartsWith(verb, StringComparison.Ordinal));

    public static MetadataMethod Of(string name) => ByName[name];

    /// <summary>Reads a call. Arguments that an older caller has left out get their defaults.</summary>
    /// <exception cref="JsonException">The method or a field is unknown.</exception>
    public static (MetadataMethod Method, object?[] Arguments) ReadCall(ReadOnlySpan<byte> json, CancellationToken ct)
    {
        Utf8JsonReader reader = new(json);
        string? name = reader.Read() && reader.Read() && reader.TokenType == JsonTokenType.PropertyName ? reader.GetString() : null;
        MetadataMethod method = ByName.GetValueOrDefault(name ?? "") ?? throw new JsonException($"It does not know the method {name}.");
        object?[] arguments = new object?[method._parameters.Length];
        arguments[method._token] = ct;
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            string field = reader.GetString()!;
            ParameterInfo parameter = Array.Find(method._parameters, p => p.Name == field && p.Position != method._token)
                ?? throw new JsonException($"It does not know the argument {field} of {name}.");
            arguments[parameter.Position] = JsonSerializer.Deserialize(ref reader, parameter.ParameterType, ClusterJson.Strict);
        }
        return (method, arguments);
    }

    public CancellationToken TokenOf(object?[] arguments) => (CancellationToken)arguments[_token]!;

    public ReadOnlyMemory<byte> WriteCall(object?[] arguments)
    {
        ArrayBufferWriter<byte> bytes = new(512);
        using Utf8JsonWriter json = new(bytes);
        json.WriteStartObject();
        json.WriteStartObject(_method.Name);
        foreach (ParameterInfo parameter in _parameters)
        {
            if (parameter.Position != _token && arguments[parameter.Position] is { } argument)
            {
                json.WritePropertyName(parameter.Name!);
                JsonSerializer.Serialize(json, argument, parameter.ParameterType, ClusterJson.Strict);
            }
        }
        json.WriteEndObject();
        json.WriteEndObject();
        json.Flush();
        return bytes.WrittenMemory;
    }

    /// <summary>Calls the method on the first store that has it. The call has begun when this returns.</summary>
    /// <returns>The result as JSON.</returns>
    public async Task<byte[]> RunAsync(object[] stores, object?[] arguments)
    {
        object store = Array.Find(stores, _method.DeclaringType!.IsInstanceOfType)!;
        var task = (Task)_method.Invoke(store, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;
        await task;
        return _result is null ? [] : JsonSerializer.SerializeToUtf8Bytes(ResultProperty.GetValue(task), _result, ClusterJson.Lenient);
    }

    public object? ReadResult(ReadOnlySpan<byte> json) => _result is null ? null : JsonSerializer.Deserialize(json, _result, ClusterJson.Lenient);

    private static async Task<T> CastAsync<T>(Task<object?> task) => (T)(await task)!;
}
