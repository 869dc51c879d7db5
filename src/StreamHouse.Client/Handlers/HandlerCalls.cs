using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Client.Values;
using StreamHouse.PlainText;

namespace StreamHouse.Client.Handlers;

/// <summary>Makes one attempt: chooses the handler, reads the value, and calls middleware, inbox and handler in a scope and a span. Thread-safe.</summary>
internal sealed class HandlerCalls
{
    private const int CauseCharsMax = 1000;

    private readonly HandlerSet _handlers;
    private readonly StreamHouseClient _client;
    private readonly IRecordSerializer _serializer;
    private readonly HandlerRoute[] _routes;
    private readonly TypeChooser _chooser;
    private readonly UnknownTypes _unknownTypes;
    private readonly IServiceScopeFactory _scopes;
    private readonly bool _hasMiddleware;

    public HandlerCalls(HandlerSet handlers, StreamHouseClient client, IServiceProvider services, ILogger log)
    {
        (_handlers, _client, _scopes) = (handlers, client, services.GetRequiredService<IServiceScopeFactory>());
        _serializer = client.SerializerOr((handlers.Shared.Consumer ?? client.ConsumerDefaults).Serializer);
        _routes = handlers.Bind(_serializer, client.Time);
        _chooser = new TypeChooser(_serializer, _routes.Select(route => route.ValueType), client.Schemas);
        _unknownTypes = new UnknownTypes(handlers, handlers.UnknownTypeWait, client.Time, log);
        _hasMiddleware = services.GetService<IServiceProviderIsService>()?.IsService(typeof(IHandlerMiddleware)) ?? true;
        Outage = new Outage(client.Time);
    }

    public enum Step
    {
        Reading,

        /// <summary>The handler cannot be called now, through no fault of the record.</summary>
        Preparing,
        Handling,
    }

    /// <summary>Watches all handlers together.</summary>
    public Outage Outage { get; }

    public string? Trouble => Outage.Trouble ?? _routes.Select(route => route.Outage.Trouble).OfType<string>().FirstOrDefault();

    public static string CauseOf(Exception error)
    {
        string text = ForeignText.Printable($"{error.GetType().Name}: {error.Message}");
        return text.Length > CauseCharsMax ? text[..CauseCharsMax] : text;
    }

    /// <summary>Returns null after a success.</summary>
    /// <exception cref="UnreadableRecordException">A consumer has the wrong serializer, so no record would succeed.</exception>
    /// <exception cref="UnknownTypeException">The record waits for another worker.</exception>
    public async ValueTask<Failure?> TryAsync(Job job, CancellationToken ct)
    {
        using Activity? span = ClientSpans.StartHandling(job.Record);
        HandlerRoute? route = null;
        try
        {
            (ArraySegment<HandlerRoute> routes, string? typeName) = await ChooseAsync(job, ct).OffContext();
            foreach (HandlerRoute next in routes)
            {
                // Each attempt reads the value again, because a handler may have changed it.
                route = next;
                await route.ReadAsync(job, typeName, ct).OffContext();
                if (await CallAsync(route, [job], span, ct).OffContext() is { } failure)
                {
                    return failure;
                }
            }
            return null;
        }
        catch (Exception e) when (e is not UnknownTypeException)
        {
            ClientSpans.Fail(span, e);
            HandlerOptions options = route?.Options ?? _handlers.Shared;
            if (ReadFailures.IsInterruption(_serializer, e))
            {
                return new Failure(Step.Preparing, e, options);
            }
            UnreadableRecordException unreadable = new(job.Record.Copy(), route?.ValueType.Name ?? _chooser.Wanted, e);
            Step step = !ReadFailures.IsWrongSerializer(e) ? Step.Reading : _handlers.IsQueue ? Step.Preparing : throw unreadable;
            return new Failure(step, unreadable, options);
        }
        finally
        {
            if (route is null)
            {
                Outage.ReturnProbe();
            }
        }
    }

    /// <summary>Reads a record for a batch, and returns its handler. Null if it needs an attempt of its own, which then reports any failure.</summary>
    public async ValueTask<HandlerRoute?> TryReadForBatchAsync(Job job, CancellationToken ct)
    {
        try
        {
            TypeChoice choice = job.Record.Value is { } value
                ? await _chooser.ChooseAsync(value, job.Record.ValuePart, ct).OffContext() : new(_routes.Length == 1 ? 0 : -1, Name: null);
            HandlerRoute? route = choice.Index >= 0 && _routes[choice.Index].Options.BatchSize > 1 ? _routes[choice.Index] : null;
            await (route?.ReadAsync(job, choice.Name, ct).AsTask() ?? Task.CompletedTask).OffContext();
            return route;
        }
        catch (Exception)
        {
            return null;
        }
    }

    /// <summary>Handles records of <see cref="TryReadForBatchAsync"/>. Returns null after a success.</summary>
    public async Task<Failure?> TryBatchAsync(HandlerRoute route, Job[] jobs, CancellationToken ct)
    {
        using Activity? span = ClientSpans.AreOn ? ClientSpans.StartBatch(Array.ConvertAll(jobs, static job => job.Record)) : null;
        return await CallAsync(route, jobs, span, ct).OffContext();
    }

    private static T Create<T>(IServiceProvider scope, Type type)
    {
        try
        {
            return (T)scope.GetRequiredService(type);
        }
        catch (Exception e)
        {
            throw new MissingServiceException(e);
        }
    }

    private async ValueTask<Failure?> CallAsync(HandlerRoute route, Job[] jobs, Activity? span, CancellationToken ct)
    {
        try
        {
            AsyncServiceScope scope = _scopes.CreateAsyncScope();
            await using ConfiguredAsyncDisposable closing = scope.ConfigureAwait(false);
            await (_hasMiddleware ? WrapAsync(scope.ServiceProvider, route, jobs, ct) : InvokeAsync(scope.ServiceProvider, route, jobs, ct)).OffContext();
        }
        catch (Exception e)
        {
            Exception error = e is MissingServiceException ? e.InnerException! : e;
            ClientSpans.Fail(span, error);

            // Middleware can choose a database for each record. The records of the others must pass one whose database is away.
            Step step = e is MissingServiceException || (e is InboxUnavailableException && !_hasMiddleware) ? Step.Preparing : Step.Handling;
            return new Failure(step, error, route.Options) { Outage = route.Outage };
        }
        route.Outage.Succeeded();
        Outage.Succeeded();
        return null;
    }

    private Task WrapAsync(IServiceProvider scope, HandlerRoute route, Job[] jobs, CancellationToken ct)
    {
        IHandlerMiddleware[] chain = [.. Create<IEnumerable<IHandlerMiddleware>>(scope, typeof(IEnumerable<IHandlerMiddleware>))];
        HandlerContext context = new(_handlers.Group, Array.ConvertAll(jobs, route.Untyped), scope);
        int calls = 0;
        return NextAsync(0);

        Task NextAsync(int at) => at < chain.Length ? chain[at].InvokeAsync(context, () => NextAsync(at + 1), ct) : CallHandlerAsync();

        // The inbox's context still has the changes of the first call, and would save them too.
        Task CallHandlerAsync() => ++calls > 1 && route.Options.Inbox is not null
            ? throw new InvalidOperationException("With the inbox, middleware may call next only once. Each attempt needs a new scope.")
            : InvokeAsync(scope, route, jobs, ct);
    }

    private Task InvokeAsync(IServiceProvider scope, HandlerRoute route, Job[] jobs, CancellationToken ct)
    {
        // After middleware, the record decides which services the handler gets. So a failure may be its fault.
        object handler = _hasMiddleware ? scope.GetRequiredService(route.HandlerType) : Create<object>(scope, route.HandlerType);
        return route.Options.Inbox is null ? route.HandleAsync(handler, jobs, ct) : HandleOnceAsync(scope, route, handler, jobs, ct);
    }

    // In InvokeAsync, these lambdas would allocate for records without an inbox too.
    private Task HandleOnceAsync(IServiceProvider scope, HandlerRoute route, object handler, Job[] jobs, CancellationToken ct)
    {
        InboxDelivery[] deliveries = Array.ConvertAll(jobs, job => new InboxDelivery(
            _handlers.Group, job.TopicId, job.Partition, job.Record.Offset, job.Record.TimestampMs, job.Record.Headers,
            job.Record.Value is null ? NamedType.Of(route.ValueType).Name : null)
        {
            Client = _client,
            Key = job.Record.Key ?? default,
            Value = job.Record.Value ?? default,
        });
        return route.Options.Inbox!.HandleOnceAsync(
            scope, deliveries, fresh => route.HandleAsync(handler, fresh.Count == jobs.Length ? jobs : [.. fresh.Select(at => jobs[at])], ct), ct);
    }

    // A tombstone has no type, so every handler gets it.
    private async ValueTask<(ArraySegment<HandlerRoute> Routes, string? TypeName)> ChooseAsync(Job job, CancellationToken ct)
    {
        if (job.Record.Value is not { } value)
        {
            return (_routes, null);
        }
        TypeChoice choice = await _chooser.ChooseAsync(value, job.Record.ValuePart, ct).OffContext();
        if (choice.IsOtherType && _unknownTypes.PauseOf(choice.Name!, job.Id) is { } pause)
        {
            throw new UnknownTypeException(pause);
        }
        if (choice.IsOtherType && _handlers.Shared.SkipOtherTypes)
        {
            ClientMetrics.Handled(job.Partition, _handlers.Group, "skipped", 1);
            return (ArraySegment<HandlerRoute>.Empty, null);
        }
        if (choice.Index < 0)
        {
            throw TypeChooser.Refusal(choice, $"set {nameof(HandlerOptions.SkipOtherTypes)}, or else add a handler for it");
        }
        return (new ArraySegment<HandlerRoute>(_routes, choice.Index, 1), choice.Name);
    }

    public sealed record Failure(Step Step, Exception Error, HandlerOptions Options)
    {
        /// <summary>Watches the handler that has failed. Null if none was called.</summary>
        public Outage? Outage { get; init; }
    }

    private sealed class MissingServiceException(Exception cause) : Exception(cause.Message, cause);
}
