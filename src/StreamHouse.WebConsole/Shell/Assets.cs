using System.IO.Compression;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace StreamHouse.WebConsole.Shell;

/// <summary>
/// Serves the embedded scripts and style sheets. The files of all folders are joined, so a feature only has to put its own beside its pages. An
/// address contains a hash of the content, so browsers can cache it forever.
/// </summary>
internal sealed class Assets
{
    public const string Root = "/_console";
    public const string Route = Root + "/{hash}/{name}";

    private const string Script = "text/javascript; charset=utf-8";

    private static readonly Assembly Own = typeof(Assets).Assembly;

    private readonly Dictionary<string, Asset> _byName = new()
    {
        ["console.css"] = new(
            "text/css; charset=utf-8", Join([Read("library/MudBlazor.css"), Encoding.UTF8.GetBytes(Theme.ToCss()), .. ReadOwn(".css")])),
        ["libraries.js"] = new(Script, Join([Read("library/blazor.web.js"), Read("library/MudBlazor.js")])),
        ["console.js"] = new(Script, Join(ReadOwn(".js"))),
        ["icon.svg"] = new("image/svg+xml", Read("own/Shell/icon.svg")),
    };

    public string PathOf(string name) => $"{Root}/{_byName[name].Hash}/{name}";

    public Task ServeAsync(HttpContext context)
    {
        HttpResponse response = context.Response;
        if (!_byName.TryGetValue((string)context.Request.RouteValues["name"]!, out Asset? asset))
        {
            response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        // During an upgrade, the page can come from a server of another version. The browser gets this version then, but must not keep it.
        if (asset.Hash.Equals(context.Request.RouteValues["hash"]))
        {
            response.Headers.CacheControl = "public, max-age=31536000, immutable";
        }
        bool isCompressed = context.Request.GetTypedHeaders().AcceptEncoding.Any(e => e.Value == "gzip" && e.Quality != 0);
        byte[] body = isCompressed ? asset.Compressed.Value : asset.Content;
        response.Headers.ContentEncoding = isCompressed ? "gzip" : null;
        response.Headers.Vary = HeaderNames.AcceptEncoding;
        (response.ContentType, response.ContentLength) = (asset.Type, body.Length);
        return response.Body.WriteAsync(body, context.RequestAborted).AsTask();
    }

    // The shell's and the shared parts' files come first, so that features can build on them.
    private static IEnumerable<byte[]> ReadOwn(string extension) => Own.GetManifestResourceNames()
        .Where(name => name.StartsWith("own/", StringComparison.Ordinal) && name.EndsWith(extension, StringComparison.Ordinal))
        .OrderBy(name => name.Split('/')[1] switch { "Shell" => 0, "Parts" => 1, _ => 2 }).ThenBy(name => name, StringComparer.Ordinal).Select(Read);

    private static byte[] Read(string name)
    {
        using Stream stream = Own.GetManifestResourceStream(name)!;
        byte[] content = new byte[stream.Length];
        stream.ReadExactly(content);
        return content;
    }

    private static byte[] Join(IEnumerable<byte[]> files)
    {
        using MemoryStream joined = new();
        foreach (byte[] file in files)
        {
            joined.Write(file);
            joined.WriteByte((byte)'\n');
        }
        return joined.ToArray();
    }

    private static byte[] Compress(byte[] content)
    {
        using MemoryStream compressed = new();
        using (GZipStream gzip = new(compressed, CompressionLevel.Optimal))
        {
            gzip.Write(content);
        }
        return compressed.ToArray();
    }

    private sealed record Asset(string Type, byte[] Content)
    {
        public string Hash { get; } = Convert.ToHexStringLower(SHA256.HashData(Content), 0, 8);

        public Lazy<byte[]> Compressed { get; } = new(() => Compress(Content));
    }
}
