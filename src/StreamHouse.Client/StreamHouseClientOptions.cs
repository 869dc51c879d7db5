using System.ComponentModel;
using System.Net.Security;
using Microsoft.Extensions.Configuration;
using StreamHouse.Client.Configuration;
using StreamHouse.Client.Contexts;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Client;

/// <summary>Connection settings of a <see cref="StreamHouseClient"/>, and defaults for its producers and consumers.</summary>
public sealed record StreamHouseClientOptions
{
    private string? _sectionProblems;

    /// <summary>
    /// gRPC addresses of the servers, such as <c>http://host:50051</c>, <c>host:50051</c> or <c>host</c>. Without a scheme, the client uses TLS if it
    /// has TLS settings. It spreads its streams over the servers. While a server does not respond, the client uses the others. Empty means
    /// <c>http://127.0.0.1:50051</c>. A configuration may have a list here, or one text with commas.
    /// </summary>
    public IReadOnlyList<string> Addresses { get; set; } = [];

    /// <summary>Sets <see cref="Addresses"/> from one text, which may have commas. It reads as null unless there is one address.</summary>
    public string? Address
    {
        get => Addresses is [var only] ? only : null;
        set => Addresses = string.IsNullOrWhiteSpace(value) ? Addresses : AddressList.Split(value);
    }

    /// <summary>
    /// Only for the binder of configurations, and always reads as null. The binder alone would ignore one text in place of the list of
    /// <see cref="Addresses"/>, and every unknown key.
    /// </summary>
    [ConfigurationKeyName(nameof(Addresses))]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IConfigurationSection? ConfiguredAddresses
    {
        get => null;
        set
        {
            if (value is not null)
            {
                Address = SectionCheck.LatestAddresses(value);
                IsBound = true;
                _sectionProblems ??= SectionCheck.ProblemsAround(value);
            }
        }
    }

    /// <summary>
    /// The zone in which the client runs. It prefers the addresses of servers whose <c>Cluster:Zone</c> is the same. Empty uses all addresses alike.
    /// See also <see cref="ProducerOptions.PreferZone"/>.
    /// </summary>
    public string Zone { get; set; } = "";

    /// <summary>Connections per server, 1 to 64. Streams are spread over them. Default 2.</summary>
    public int ConnectionsPerAddress { get; set; } = 2;

    /// <summary>The longest time to establish a connection. Default 5 s.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The longest time of an administrative call, including retries. Default 15 s.</summary>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>The largest message to accept from a server, in bytes. Default 64 MiB.</summary>
    public int MessageBytesMax { get; set; } = 64 * 1024 * 1024;

    /// <summary>PEM file with the authorities (CAs) that issue the servers' certificates. Empty trusts those of the operating system.</summary>
    public string TlsAuthorityPath { get; set; } = "";

    /// <summary>PEM file with the client's certificate and its chain, for mutual TLS. New connections use renewed files.</summary>
    public string TlsCertificatePath { get; set; } = "";

    /// <summary>PEM file with the certificate's private key. Empty if the certificate's file contains it.</summary>
    public string TlsKeyPath { get; set; } = "";

    /// <summary>TLS settings for certificates that are not in PEM files; null uses the paths above.</summary>
    public SslClientAuthenticationOptions? Tls { get; set; }

    /// <summary>
    /// Opens the connections instead of the client, for example through a tunnel. The client adds TLS for an <c>https</c> address, unless the result
    /// is an <see cref="SslStream"/>. Null connects by TCP.
    /// </summary>
    public Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? ConnectCallback { get; set; }

    /// <summary>The user and password, or the token. The client sends them with each request, so another machine needs TLS.</summary>
    public LoginOptions Login { get; set; } = new();

    /// <summary>Lets the client send its password or token to another machine without TLS. Anyone on the way can then use it.</summary>
    public bool AllowClearTextLogin { get; set; }

    /// <summary>What the client calls itself, for quotas and the audit log.</summary>
    public string ClientId { get; set; } = "";

    /// <summary>The waits between attempts of administrative calls.</summary>
    public RetryOptions Retry { get; set; } = new();

    /// <summary>Default options of producers.</summary>
    public ProducerOptions Producer { get; set; } = new();

    /// <summary>Default options of consumers.</summary>
    public ConsumerOptions Consumer { get; set; } = new();

    /// <summary>Writes and reads typed keys and values. Null uses <see cref="JsonRecordSerializer.Default"/>.</summary>
    public IRecordSerializer? Serializer { get; set; }

    /// <summary>
    /// The addresses to use. The default is not in <see cref="Addresses"/>, because configuration adds its addresses to those of a property.
    /// </summary>
    internal IReadOnlyList<string> AddressesInUse => Addresses.Count > 0 ? Addresses : [AddressList.Default];

    /// <summary>The addresses to use, each with its scheme.</summary>
    internal IReadOnlyList<string> Urls => AddressList.Complete(AddressesInUse, usesTls: Tls is not null || !TlsFiles.IsEmpty);

    /// <summary>Whether a section of a configuration was bound to these options.</summary>
    internal bool IsBound { get; private set; }

    internal TlsFiles TlsFiles => new(TlsCertificatePath ?? "", TlsKeyPath ?? "", TlsAuthorityPath ?? "");

    /// <summary>
    /// Reads the address, the login and the TLS files as <c>streamctl</c> does: from variables such as <c>STREAMHOUSE_ADDR</c>,
    /// <c>STREAMHOUSE_USER</c> and <c>STREAMHOUSE_PASSWORD</c>, and from the contexts of <c>streamctl context</c>.
    /// </summary>
    /// <param name="context">The context to use, which then wins over the variables. Null uses the current one, if there is one.</param>
    /// <exception cref="InvalidDataException">The context does not exist, or the file of contexts is damaged.</exception>
    public static StreamHouseClientOptions FromEnvironment(string? context = null) =>
        ClientContext.Resolve(new ClientContext(), context, Environment.GetEnvironmentVariable).ToOptions();

    /// <summary>Whether the login would reach a server in clear text, although that is not allowed.</summary>
    internal bool ExposesLoginTo(Uri server) => !Login.IsEmpty && !AllowClearTextLogin && server is { Scheme: "http", IsLoopback: false };

    internal void Validate()
    {
        if (_sectionProblems is not null)
        {
            throw new ArgumentException(_sectionProblems);
        }
        Login.Validate();
        if (Tls is not null && !TlsFiles.IsEmpty)
        {
            throw new ArgumentException("Set either Tls or the paths of the TLS files, not both.", nameof(Tls));
        }
        if (ConnectCallback is not null && !TlsFiles.IsEmpty)
        {
            throw new ArgumentException("Set either ConnectCallback or the paths of the TLS files, not both.", nameof(ConnectCallback));
        }
        foreach (string address in Urls)
        {
            if (!Uri.TryCreate(address, UriKind.Absolute, out Uri? uri) || uri.Scheme is not ("http" or "https"))
            {
                throw new ArgumentException($"'{address}' is not a valid address. Use a form such as http://127.0.0.1:50051.", nameof(Addresses));
            }
            if (uri.Scheme == "http" && !TlsFiles.IsEmpty)
            {
                throw new ArgumentException($"TLS files are set, but '{address}' does not use TLS. Use https://.", nameof(Addresses));
            }
            if (ExposesLoginTo(uri))
            {
                throw new ArgumentException(LoginOptions.DescribeExposure(uri), nameof(Addresses));
            }
        }
        ArgumentNullException.ThrowIfNull(Zone);
        ArgumentOutOfRangeException.ThrowIfLessThan(ConnectionsPerAddress, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ConnectionsPerAddress, 64);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(ConnectTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(CallTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(MessageBytesMax, 1024);
        Retry.Validate();
        Producer.Validate();
        Consumer.Validate();
    }
}
