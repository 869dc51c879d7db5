using System.Globalization;
using System.Reflection;
using Microsoft.AspNetCore.Mvc;

namespace StreamHouse.FrontEnds.Http.Requests;

/// <summary>
/// Rejects unknown query parameters, and values of the wrong type. Otherwise a misspelt name or an empty number would be ignored silently, and
/// another bad number would get a response without an explanation.
/// </summary>
internal static class KnownParameters
{
    public static EndpointFilterDelegate Require(EndpointFilterFactoryContext context, EndpointFilterDelegate next)
    {
        Parameter[] known = [.. context.MethodInfo.GetParameters().SelectMany(Expand).Where(p => p.IsFromText)];
        return invocation =>
        {
            HttpRequest request = invocation.HttpContext.Request;
            foreach (string given in request.Query.Keys)
            {
                if (given == GroupPaths.IdParameter && GroupPaths.NamesGroup(request))
                {
                    continue;
                }
                Parameter? parameter = Array.Find(known, k => k.Name.Equals(given, StringComparison.OrdinalIgnoreCase));
                if (parameter is null || request.RouteValues.ContainsKey(given))
                {
                    string[] others = [.. known.Select(k => k.Name).Where(k => !request.RouteValues.ContainsKey(k))];
                    string hint = others.Length > 0 ? $"Known here: {string.Join(", ", others)}." : "This path has none.";
                    throw Arguments.Invalid($"The query parameter '{given}' is unknown. {hint}");
                }
                string value = request.Query[given].ToString();
                if (!parameter.Accepts(value))
                {
                    throw Arguments.Invalid($"'{value}' is not a valid value for '{parameter.Name}'. See /openapi/v1.json.");
                }
            }
            return next(invocation);
        };
    }

    private static IEnumerable<Parameter> Expand(ParameterInfo parameter) => parameter.IsDefined(typeof(AsParametersAttribute))
        ? parameter.ParameterType.GetProperties().Select(p => new Parameter(p.GetCustomAttribute<FromQueryAttribute>()?.Name ?? p.Name, p.PropertyType))
        : [new Parameter(parameter.GetCustomAttribute<FromQueryAttribute>()?.Name ?? parameter.Name!, parameter.ParameterType)];

    private sealed class Parameter(string name, Type type)
    {
        private readonly Type _type = Nullable.GetUnderlyingType(type) ?? type;

        public string Name => name;

        public bool IsFromText =>
            _type == typeof(string) || _type == typeof(int) || _type == typeof(long) || _type == typeof(bool) || _type == typeof(Guid);

        public bool Accepts(string value) =>
            _type == typeof(int) ? int.TryParse(value, CultureInfo.InvariantCulture, out _)
            : _type == typeof(long) ? long.TryParse(value, CultureInfo.InvariantCulture, out _)
            : _type == typeof(Guid) ? Guid.TryParse(value, out _)
            : _type != typeof(bool) || bool.TryParse(value, out _);
    }
}
