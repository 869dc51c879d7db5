using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client.EntityFrameworkCore.Receiving;
using StreamHouse.Client.EntityFrameworkCore.Relaying;
using StreamHouse.Client.EntityFrameworkCore.Saving;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore;

/// <summary>Adds the outbox and the inbox to a model, to a service collection and to handlers.</summary>
public static class OutboxSetup
{
    /// <summary>Adds four tables and their first rows. A migration or <c>EnsureCreated</c> creates them.</summary>
    /// <param name="schema">Their schema. Null uses the model's.</param>
    public static ModelBuilder AddStreamHouseTables(this ModelBuilder model, string? schema = null)
    {
        ArgumentNullException.ThrowIfNull(model);
        model.Entity<OutboxRow>().ToTable("streamhouse_outbox", schema);
        model.Entity<OutboxLane>().ToTable("streamhouse_outbox_lanes", schema)
            .HasData(Enumerable.Range(0, OutboxLane.Count).Select(lane => new OutboxLane { Lane = lane }));
        model.Entity<OutboxLease>().ToTable("streamhouse_outbox_lease", schema).HasData(new OutboxLease { Id = 1 });
        model.Entity<InboxRow>().ToTable("streamhouse_inbox", schema);
        return model;
    }

    /// <summary>Lets a context publish records, and relays them while the host runs. The health check is <c>streamhouse:outbox:NAME</c>.</summary>
    /// <param name="services">A collection with <c>AddStreamHouse</c> and the context.</param>
    /// <param name="name">Names the topic and the transactional id <c>NAME.outbox</c>. Each database needs its own name, and keeps it.</param>
    /// <param name="configure">Changes the defaults.</param>
    public static IServiceCollection AddOutbox<TContext>(this IServiceCollection services, string name, Action<OutboxOptions>? configure = null)
        where TContext : DbContext
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        OutboxOptions options = new();
        configure?.Invoke(options);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.LeaseDuration, TimeSpan.FromSeconds(3));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.LeaseDuration, TimeSpan.FromHours(1));
        RelayPlan plan = new(name, typeof(TContext), options.LeaseDuration, options.Clock);
        TopicNames.ThrowIfInvalid(plan.Topic, nameof(name));
        if (services.Any(s => s.ImplementationInstance is RelayPlan other && (other.Name == name || other.ContextType == plan.ContextType)))
        {
            throw new InvalidOperationException($"The name {name} or the context {typeof(TContext).Name} has an outbox already.");
        }
        services.AddSingleton(plan);
        services.AddSingleton(provider =>
        {
            StreamHouseClient client = ClientOf(provider);
            return new OutboxLink(plan.ContextType, client.SerializerOr(client.ProducerDefaults.Serializer));
        });
        if (options.Relays)
        {
            services.AddKeyedSingleton(name, (provider, _) => new OutboxRelay(provider, ClientOf(provider), plan));
            services.AddSingleton<IHostedService>(RelayOf);
            HealthCheckRegistration check = new($"streamhouse:outbox:{name}", RelayOf, HealthStatus.Unhealthy, tags: null);
            services.Configure<HealthCheckServiceOptions>(health => health.Registrations.Add(check));
        }
        return services;

        StreamHouseClient ClientOf(IServiceProvider provider) => StreamHouseConsumerServices.ClientOf(provider, options.ClientName);

        OutboxRelay RelayOf(IServiceProvider provider) => provider.GetRequiredKeyedService<OutboxRelay>(name);
    }

    /// <summary>
    /// Runs the handler in a transaction of its scope's context, and skips records that the group has handled before. The handler's changes and
    /// records are saved when it returns.
    /// </summary>
    /// <param name="retention">How long a record is remembered. It must exceed the topic's retention and longest delay. Default 14 days.</param>
    public static void UseInbox<TContext>(this HandlerOptions options, TimeSpan? retention = null)
        where TContext : DbContext => options.Inbox = InboxOf<TContext>(retention);

    /// <inheritdoc cref="UseInbox{TContext}(HandlerOptions, TimeSpan?)"/>
    public static void UseInbox<TContext>(this QueueHandlerOptions options, TimeSpan? retention = null)
        where TContext : DbContext => options.Inbox = InboxOf<TContext>(retention);

    private static Inbox<TContext> InboxOf<TContext>(TimeSpan? retention)
        where TContext : DbContext => retention <= TimeSpan.Zero
            ? throw new ArgumentOutOfRangeException(nameof(retention), retention, "It must be positive.") : new(retention ?? TimeSpan.FromDays(14));
}
