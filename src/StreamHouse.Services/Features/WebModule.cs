namespace StreamHouse.Services.Features;

/// <summary>What a feature adds to a port that ASP.NET Core serves.</summary>
internal sealed record WebModule
{
    /// <summary>Registers the module's services. All <see cref="ServerParts"/> are registered already.</summary>
    public Action<IServiceCollection, ServerParts>? Register { get; init; }

    /// <summary>Adds middleware that runs before the port's login.</summary>
    public Action<WebApplication>? BeforeLogin { get; init; }

    /// <summary>Maps the module's routes.</summary>
    public Action<WebApplication>? Map { get; init; }

    /// <summary>Runs when the server begins to stop.</summary>
    public Action<IServiceProvider>? Stopping { get; init; }
}
