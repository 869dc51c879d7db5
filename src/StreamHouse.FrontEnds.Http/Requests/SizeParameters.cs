using System.Globalization;
using Microsoft.Extensions.Primitives;
using StreamHouse.PlainText;

namespace StreamHouse.FrontEnds.Http.Requests;

/// <summary>Turns sizes with units in the query into numbers, before the route binds them. So their type in OpenAPI is a whole number.</summary>
internal static class SizeParameters
{
    private static readonly string[] Names = ["maxBytes", "bytesMax"];

    public static Task ResolveAsync(HttpContext context, RequestDelegate next)
    {
        foreach (string name in Names)
        {
            if (context.Request.Query[name] is [[>= '0' and <= '9', ..] text] && !text.All(char.IsAsciiDigit))
            {
                context.Request.Query =
                    new QueryCollection(new Dictionary<string, StringValues>(context.Request.Query, StringComparer.OrdinalIgnoreCase)
                    {
                        [name] = BytesOf(name, text).ToString(CultureInfo.InvariantCulture),
                    });
            }
        }
        return next(context);
    }

    private static long BytesOf(string name, string text) => Arguments.Parsed($"'{name}': ", () => Sizes.Parse(text));
}
