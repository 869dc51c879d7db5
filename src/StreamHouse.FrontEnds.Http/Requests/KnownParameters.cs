using System.Reflection;
using Microsoft.AspNetCore.Mvc;

namespace StreamHouse.FrontEnds.Http.Requests;

/// <summary>Rejects unknown query parameters. Otherwise a misspelt one would be ignored silently.</summary>
internal static class KnownParameters
{
    public static EndpointFilterDelegate Require(EndpointFilterFactoryContext context, EndpointFilterDelegate next)
    {
        string[] known = [.. context.MethodInfo.GetParameters().SelectMany(Expand).Where(IsFromText).Select(NameOf)];
        return invocation =>
        {
            HttpRequest request = invocation.HttpContext.Request;
            foreach (string given in request.Query.Keys)
            {
                if (given == GroupPaths.IdParameter && GroupPaths.NamesGroup(request))
                {
                    continue;
                }
                if (!known.Contains(given, StringComparer.OrdinalIgnoreCase) || request.RouteValues.ContainsKey(given))
                {
                    string[] others = [.. known.Where(k => !request.RouteValues.ContainsKey(k))];
                    string hint = others.Length > 0 ? $"Known here: {string.Join(", ", others)}." : "This path has none.";
                    throw Arguments.Invalid($"The query parameter '{given}' is unknown. {hint}");
                }
            }
            return next(invocation);
        };
    }

    private static string NameOf(ParameterInfo parameter) => parameter.GetCustomAttribute<FromQueryAttribute>()?.Name ?? parameter.Name!;

    private static ParameterInfo[] Expand(ParameterInfo parameter) =>
        parameter.IsDefined(typeof(AsParametersAttribute)) ? parameter.ParameterType.GetConstructors().Single().GetParameters() : [parameter];

    private static bool IsFromText(ParameterInfo parameter)
    {
        Type type = Nullable.GetUnderlyingType(parameter.ParameterType) ?? parameter.ParameterType;
        return type == typeof(string) || type == typeof(int) || type == typeof(long) || type == typeof(bool);
    }
}
