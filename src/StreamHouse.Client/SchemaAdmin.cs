using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Client.Administration;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>
/// Reads and changes the schema registry. An unknown subject, version or id fails with <see cref="StreamHouseErrorCode.SchemaNotFound"/>, and
/// a server without a registry with <see cref="StreamHouseErrorCode.Protocol"/>. Calls retry like those of <see cref="Admin"/>.
/// </summary>
public sealed class SchemaAdmin
{
    private const int PayloadsMax = 1000;
    private const int PayloadBytesMax = 1 << 20;

    private readonly RetryingCaller _caller;

    internal SchemaAdmin(RetryingCaller caller) => _caller = caller;

    /// <summary>Returns a page of the subjects that the user may read.</summary>
    public async Task<SubjectPage> GetSubjectsAsync(SubjectQuery query, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        ListSubjectsRequest request = new()
        {
            Contains = query.Contains ?? "",
            IncludeDeleted = query.IncludeDeleted,
            After = query.After ?? "",
            Limit = query.Limit,
        };
        return SchemaConversions.ToInfo(await CallAsync(SchemaService.ListSubjects, request, ct).OffContext());
    }

    /// <summary>Returns the subjects of all pages, by name.</summary>
    public async IAsyncEnumerable<SubjectInfo> ListSubjectsAsync(SubjectQuery? query = null, [EnumeratorCancellation] CancellationToken ct = default)
    {
        for (SubjectQuery? next = query ?? new(); next is not null;)
        {
            SubjectPage page = await GetSubjectsAsync(next, ct).OffContext();
            foreach (SubjectInfo subject in page.Subjects)
            {
                yield return subject;
            }
            next = page is { HasMore: true, Subjects: [.., var last] } ? next with { After = last.Name } : null;
        }
    }

    /// <summary>Returns a subject with its versions, without their texts.</summary>
    public async Task<SubjectDescription> DescribeSubjectAsync(string subject, bool includeDeleted = false, CancellationToken ct = default)
    {
        DescribeSubjectRequest request = new() { Subject = subject, IncludeDeleted = includeDeleted };
        DescribeSubjectResponse found = await CallAsync(SchemaService.DescribeSubject, request, ct).OffContext();
        return new SubjectDescription(subject, [.. found.Versions.Select(SchemaConversions.ToVersion)], SchemaConversions.ToInfo(found.Settings));
    }

    /// <summary>Returns a schema by its id.</summary>
    /// <param name="id">The id.</param>
    /// <param name="serialized">Returns Protobuf as a <c>FileDescriptorProto</c> in Base64.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<SchemaInfo> GetAsync(int id, bool serialized = false, CancellationToken ct = default) =>
        SchemaConversions.ToSchema((await CallAsync(SchemaService.GetSchema, new() { Id = id, Serialized = serialized }, ct).OffContext()).Schema);

    /// <summary>Returns a schema by its <see cref="SchemaInfo.Fingerprint"/>.</summary>
    public async Task<SchemaInfo> GetAsync(Guid fingerprint, bool serialized = false, CancellationToken ct = default) => SchemaConversions.ToSchema(
        (await CallAsync(SchemaService.GetSchema, new() { Guid = fingerprint.ToString(), Serialized = serialized }, ct).OffContext()).Schema);

    /// <summary>Returns a version of a subject.</summary>
    /// <param name="subject">The subject.</param>
    /// <param name="version">The version. Null selects the latest.</param>
    /// <param name="includeDeleted">Also finds a soft-deleted version.</param>
    /// <param name="serialized">Returns Protobuf as a <c>FileDescriptorProto</c> in Base64.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<SchemaVersionInfo> GetVersionAsync(
        string subject, int? version = null, bool includeDeleted = false, bool serialized = false, CancellationToken ct = default)
    {
        GetSchemaRequest request = new() { Subject = subject, Version = NumberOf(version), IncludeDeleted = includeDeleted, Serialized = serialized };
        return SchemaConversions.ToVersion((await CallAsync(SchemaService.GetSchema, request, ct).OffContext()).Schema);
    }

    /// <summary>Returns the version of a subject that has this schema.</summary>
    /// <inheritdoc cref="RegisterAsync" path="/param"/>
    public async Task<SchemaVersionInfo> LookupAsync(string subject, SchemaDefinition schema, bool normalize = false, CancellationToken ct = default)
    {
        LookupSchemaRequest request = new() { Subject = subject, Source = SchemaConversions.ToSource(schema), Normalize = normalize };
        return SchemaConversions.ToVersion((await CallAsync(SchemaService.LookupSchema, request, ct).OffContext()).Schema);
    }

    /// <summary>Adds a version, unless the subject has the schema already.</summary>
    /// <param name="subject">The subject.</param>
    /// <param name="schema">The schema.</param>
    /// <param name="normalize">Sorts everything whose order has no meaning.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <exception cref="StreamHouseException">
    /// <see cref="StreamHouseErrorCode.InvalidSchema"/>, <see cref="StreamHouseErrorCode.IncompatibleSchema"/> or
    /// <see cref="StreamHouseErrorCode.SchemaChangeRefused"/>: the registry refuses the schema.
    /// </exception>
    public async Task<SchemaRegistration> RegisterAsync(
        string subject, SchemaDefinition schema, bool normalize = false, CancellationToken ct = default)
    {
        RegisterSchemaRequest request = new() { Subject = subject, Source = SchemaConversions.ToSource(schema), Normalize = normalize };
        RegisterSchemaResponse done = await CallAsync(SchemaService.RegisterSchema, request, ct).OffContext();
        return SchemaConversions.ToRegistration(done);
    }

    /// <summary>Copies a version of another registry with its id and its number. It checks no compatibility.</summary>
    /// <param name="version">The version. The versions that it refers to must be there.</param>
    /// <param name="validateOnly">Only checks that the id and the version are free, or have this schema. References need not be there.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <returns>False if the registry had the version already.</returns>
    public async Task<bool> ImportAsync(SchemaVersionInfo version, bool validateOnly = false, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(version);
        return (await CallAsync(SchemaService.ImportSchema, new() { Schema = SchemaConversions.ToImport(version), ValidateOnly = validateOnly }, ct)
            .OffContext())
            .IsNew;
    }

    /// <summary>Compares a schema with the versions of a subject. It changes nothing.</summary>
    /// <param name="subject">The subject. If it has no versions, it accepts every valid schema.</param>
    /// <param name="schema">The schema.</param>
    /// <param name="version">Null compares with the versions that a registration would compare with.</param>
    /// <param name="compatibility">Replaces the subject's level, unless it is null.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<SchemaCheckInfo> CheckAsync(
        string subject, SchemaDefinition schema, int? version = null, string? compatibility = null, CancellationToken ct = default)
    {
        CheckSchemaRequest request = new()
        {
            Subject = subject,
            Source = SchemaConversions.ToSource(schema),
            Version = NumberOf(version),
            Compatibility = compatibility ?? "",
        };
        return SchemaConversions.ToInfo(await CallAsync(SchemaService.CheckSchema, request, ct).OffContext());
    }

    /// <summary>Reads the newest records of a topic with a schema. It changes nothing.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="schema">The schema.</param>
    /// <param name="keys">Reads the keys in place of the values.</param>
    /// <param name="recordsMax">About how many records to read, of all partitions together: at most 1,000,000. Null reads 10,000.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<SchemaTrialInfo> TryAsync(
        string topic, SchemaDefinition schema, bool keys = false, int? recordsMax = null, CancellationToken ct = default)
    {
        SchemaSource source = SchemaConversions.ToSource(schema);
        TrySchemaRequest request = new() { Topic = topic, Source = source, Keys = keys, RecordsMax = NumberOf(recordsMax) };
        return SchemaConversions.ToInfo(await CallAsync(SchemaService.TrySchema, request, ct).OffContext());
    }

    /// <summary>Compares two versions of a subject.</summary>
    /// <param name="subject">The subject.</param>
    /// <param name="from">Null selects the version before <paramref name="to"/>.</param>
    /// <param name="to">Null selects the latest version.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<SchemaDiffInfo> DiffAsync(string subject, int? from = null, int? to = null, CancellationToken ct = default)
    {
        DiffSchemasRequest request = new() { Subject = subject, From = NumberOf(from), To = NumberOf(to) };
        return SchemaConversions.ToInfo(await CallAsync(SchemaService.DiffSchemas, request, ct).OffContext());
    }

    /// <summary>Deletes a version. If the outcome of an attempt is unknown, the call fails and is not repeated.</summary>
    /// <param name="subject">The subject.</param>
    /// <param name="version">The version. Null selects the latest.</param>
    /// <param name="permanent">Removes what a soft deletion has hidden. Records with a removed id can no longer be decoded.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <returns>The number of the version.</returns>
    public async Task<int> DeleteVersionAsync(string subject, int? version, bool permanent = false, CancellationToken ct = default)
    {
        DeleteSchemaRequest request = new() { Subject = subject, Version = version is null ? -1 : NumberOf(version), Permanent = permanent };
        return (await CallAsync(SchemaService.DeleteSchema, request, isRepeatable: false, ct).OffContext()).Versions.Single();
    }

    /// <summary>Deletes all versions of a subject. If the outcome of an attempt is unknown, the call fails and is not repeated.</summary>
    /// <inheritdoc cref="DeleteVersionAsync" path="/param"/>
    /// <returns>The numbers of the versions.</returns>
    public async Task<IReadOnlyList<int>> DeleteSubjectAsync(string subject, bool permanent = false, CancellationToken ct = default) =>
        [.. (await CallAsync(SchemaService.DeleteSchema, new() { Subject = subject, Permanent = permanent }, isRepeatable: false, ct)
            .OffContext()).Versions];

    /// <summary>Returns the level and the mode of a subject. Null selects the registry's own.</summary>
    public Task<SchemaSettingsInfo> GetSettingsAsync(string? subject = null, CancellationToken ct = default) => ConfigureAsync(subject, new(), ct);

    /// <summary>Changes the level or the mode of a subject, and returns both. Null selects the registry's own.</summary>
    public async Task<SchemaSettingsInfo> ConfigureAsync(string? subject, SchemaSettingsChange change, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        if (subject is "")
        {
            throw new ArgumentException("A subject's name cannot be empty. Null selects the registry.", nameof(subject));
        }
        ConfigureSchemasRequest request = new() { Subject = subject ?? "", Force = change.Force };
        if (change.Compatibility is { } level)
        {
            request.Compatibility = level;
        }
        if (change.Mode is { } mode)
        {
            request.Mode = mode;
        }
        return SchemaConversions.ToInfo((await CallAsync(SchemaService.ConfigureSchemas, request, ct).OffContext()).Settings);
    }

    /// <summary>Turns JSON documents into keys or values that begin with a schema's id, in the same order.</summary>
    /// <param name="schemaId">The schema.</param>
    /// <param name="documents">Any number of documents in UTF-8.</param>
    /// <param name="message">The name of a Protobuf message. Null selects the first.</param>
    /// <param name="ct">Cancels the call.</param>
    public Task<IReadOnlyList<PayloadEncoding>> EncodeAsync(
        int schemaId, IReadOnlyList<ReadOnlyMemory<byte>> documents, string? message = null, CancellationToken ct = default) =>
        InBatchesAsync(documents, json => json.Length, async batch =>
        {
            EncodePayloadsRequest request = new() { SchemaId = schemaId, Message = message ?? "", Json = { batch.Select(Wrap) } };
            return (await CallAsync(SchemaService.EncodePayloads, request, ct).OffContext()).Payloads.Select(SchemaConversions.ToInfo);
        });

    /// <summary>
    /// Returns JSON for <see cref="EncodeAsync"/>, with a made-up value in each field. It can break a rule of a JSON Schema, such as a pattern.
    /// </summary>
    /// <param name="schemaId">The schema.</param>
    /// <param name="message">The name of a Protobuf message. Null selects the first.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<string> GetExampleAsync(int schemaId, string? message = null, CancellationToken ct = default)
    {
        EncodePayloadsRequest request = new() { SchemaId = schemaId, Message = message ?? "", WithExample = true };
        return (await CallAsync(SchemaService.EncodePayloads, request, ct).OffContext()).Example;
    }

    /// <summary>Turns any number of keys or values into JSON, in the same order.</summary>
    public Task<IReadOnlyList<PayloadDecoding>> DecodeAsync(IReadOnlyList<StoredPayload> payloads, CancellationToken ct = default) =>
        InBatchesAsync(payloads, payload => payload.Bytes.Length + (payload.Header?.Length ?? 0), async batch =>
        {
            DecodePayloadsRequest request = new() { Payloads = { batch.Select(Wrap) } };
            return (await CallAsync(SchemaService.DecodePayloads, request, ct).OffContext()).Payloads.Select(SchemaConversions.ToInfo);
        });

    // The server may answer only the beginning of a batch.
    private static async Task<IReadOnlyList<TResult>> InBatchesAsync<T, TResult>(
        IReadOnlyList<T> items, Func<T, int> sizeOf, Func<List<T>, Task<IEnumerable<TResult>>> call)
    {
        ArgumentNullException.ThrowIfNull(items);
        List<TResult> results = new(items.Count);
        while (results.Count < items.Count)
        {
            int first = results.Count;
            List<T> batch = [items[first]];
            long bytes = sizeOf(items[first]);
            for (int at = first + 1; at < items.Count && batch.Count < PayloadsMax && (bytes += sizeOf(items[at])) <= PayloadBytesMax; at++)
            {
                batch.Add(items[at]);
            }
            results.AddRange(await call(batch).OffContext());
            if (results.Count == first || results.Count > first + batch.Count)
            {
                throw new StreamHouseException(
                    StreamHouseErrorCode.Protocol, $"The server returned {results.Count - first} results for {batch.Count} payloads.");
            }
        }
        return results;
    }

    private static ByteString Wrap(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    private static FramedPayload Wrap(StoredPayload payload) =>
        payload.Header is { } header ? new() { Stored = Wrap(payload.Bytes), Header = Wrap(header) } : new() { Stored = Wrap(payload.Bytes) };

    // The server gives 0 a meaning of its own: a deletion of version 0 would delete the subject.
    private static int NumberOf(int? number, [CallerArgumentExpression(nameof(number))] string? name = null) =>
        number is <= 0 ? throw new ArgumentOutOfRangeException(name, number, "The number must be at least 1.") : number ?? 0;

    private Task<TResponse> CallAsync<TRequest, TResponse>(Method<TRequest, TResponse> method, TRequest request, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() => CallAsync(method, request, isRepeatable: true, ct);

    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, bool isRepeatable, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        try
        {
            return await _caller.CallAsync(method, request, isRepeatable, ct).OffContext();
        }
        catch (StreamHouseException e) when (e.InnerException is RpcException { StatusCode: StatusCode.Unimplemented } unknown && !e.IsResponse)
        {
            throw new StreamHouseException(
                StreamHouseErrorCode.Protocol, $"The server has no schema registry. Check the address. {unknown.Status.Detail}", inner: e);
        }
    }
}
