namespace StreamHouse.Client.Contexts;

/// <summary>
/// A server with the login for it, from one source: the command line, the environment or a stored context. Empty texts are not set.
/// </summary>
internal sealed class ClientContext
{
    public string Address { get; set; } = "";

    public LoginOptions Login { get; set; } = new();

    public string TlsAuthorityPath { get; set; } = "";

    public string TlsCertificatePath { get; set; } = "";

    public string TlsKeyPath { get; set; } = "";

    public bool AllowClearTextLogin { get; set; }

    public static ClientContext FromEnvironment(Func<string, string?> variables) => new()
    {
        Address = variables("STREAMHOUSE_ADDR") ?? "",
        Login = new LoginOptions
        {
            User = variables("STREAMHOUSE_USER") ?? "",
            Password = variables("STREAMHOUSE_PASSWORD") ?? "",
            PasswordPath = variables("STREAMHOUSE_PASSWORD_FILE") ?? "",
            Token = variables("STREAMHOUSE_TOKEN") ?? "",
            TokenPath = variables("STREAMHOUSE_TOKEN_FILE") ?? "",
        },
        TlsAuthorityPath = variables("STREAMCTL_TLS_CA") ?? "",
        TlsCertificatePath = variables("STREAMCTL_TLS_CERT") ?? "",
        TlsKeyPath = variables("STREAMCTL_TLS_KEY") ?? "",
        AllowClearTextLogin = variables("STREAMCTL_ALLOW_CLEAR_TEXT_LOGIN")?.ToUpperInvariant() is "TRUE" or "1",
    };

    /// <summary>Combines what the caller gives with the environment and a stored context.</summary>
    /// <param name="given">Wins over the others.</param>
    /// <param name="context">The stored context, which then wins over the environment. Null uses STREAMHOUSE_CONTEXT, or the current one.</param>
    /// <param name="variables">Reads the environment.</param>
    /// <exception cref="InvalidDataException">The context does not exist, or its file is damaged.</exception>
    public static ClientContext Resolve(ClientContext given, string? context, Func<string, string?> variables)
    {
        ClientContext environment = FromEnvironment(variables);
        ContextFile file = ContextFile.Load(variables);
        string name = context ?? (variables("STREAMHOUSE_CONTEXT") is { Length: > 0 } named ? named : file.Current);
        ClientContext stored = name.Length == 0 ? new() : file.Require(name);
        ClientContext[] sources = context is null ? [given, environment, stored] : [given, stored, environment];

        // A stored password must never go to another server.
        string address = Array.Find(sources, s => s.Address.Length > 0)?.Address ?? "";
        return Combine([.. sources.Where(s => s != stored || address == stored.Address)]);
    }

    public static ClientContext Combine(ClientContext[] sources)
    {
        return new ClientContext
        {
            Address = First(s => s.Address),
            Login = CombineLogins([.. sources.Select(s => s.Login)]),
            TlsAuthorityPath = First(s => s.TlsAuthorityPath),
            TlsCertificatePath = First(s => s.TlsCertificatePath),
            TlsKeyPath = First(s => s.TlsKeyPath),
            AllowClearTextLogin = Array.Exists(sources, s => s.AllowClearTextLogin),
        };

        string First(Func<ClientContext, string> read) => sources.Select(read).FirstOrDefault(text => text.Length > 0) ?? "";
    }

    public StreamHouseClientOptions ToOptions() => new()
    {
        Addresses = Address.Length > 0 ? [Address] : [],
        Login = Login,
        TlsAuthorityPath = TlsAuthorityPath,
        TlsCertificatePath = TlsCertificatePath,
        TlsKeyPath = TlsKeyPath,
        AllowClearTextLogin = AllowClearTextLogin,
    };

    // The user may come from one source and the password from another, unless that password belongs to another user.
    private static LoginOptions CombineLogins(LoginOptions[] sources)
    {
        LoginOptions? first = Array.Find(sources, s => !s.IsEmpty);
        if (first is null or { HasToken: true })
        {
            return first ?? new LoginOptions();
        }
        string user = Array.Find(sources, s => s.User.Length > 0)?.User ?? "";
        LoginOptions? secret = Array.Find(sources, s => s.HasPassword && (s.User.Length == 0 || s.User == user));
        return new LoginOptions { User = user, Password = secret?.Password ?? "", PasswordPath = secret?.PasswordPath ?? "" };
    }
}
