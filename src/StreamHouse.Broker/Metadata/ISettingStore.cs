using StreamHouse.Contracts;

namespace StreamHouse.Broker.Metadata;

/// <summary>Stores the settings of the whole cluster.</summary>
public interface ISettingStore
{
    /// <summary>Returns all settings by name, and the <see cref="ServerStarts"/> with the cluster's version.</summary>
    Task<IReadOnlyDictionary<string, string>> ReadSettingsAsync(CancellationToken ct);

    /// <summary>Returns only the <see cref="ServerStarts"/> with the cluster's version. Call it through <see cref="StoredStarts"/>.</summary>
    Task<IReadOnlyDictionary<string, string>> ReadStartsAsync(CancellationToken ct);

    /// <summary>Returns what has changed since a version of the cluster. Version 0 asks for all settings.</summary>
    Task<SettingChanges> ReadSettingChangesAsync(long since, CancellationToken ct);

    /// <summary>Changes settings and raises the cluster's version. A null value removes a setting.</summary>
    Task ChangeSettingsAsync(IReadOnlyDictionary<string, string?> changes, CancellationToken ct);
}

/// <summary>Reads the <see cref="ServerStarts"/> from any leader of the metadata.</summary>
internal static class StoredStarts
{
    public static async Task<IReadOnlyDictionary<string, string>> ReadAsync(ISettingStore store, CancellationToken ct)
    {
        try
        {
            return await store.ReadStartsAsync(ct);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidRequest)
        {
            // The leader is older, and refuses the call.
            return await store.ReadSettingsAsync(ct);
        }
    }
}

/// <summary>The settings at a version of the cluster.</summary>
/// <param name="Version">That version.</param>
/// <param name="All">All settings. Null if the store knows which have changed.</param>
/// <param name="Changed">Those that have changed, if <paramref name="All"/> is null. A removed one has no value.</param>
public sealed record SettingChanges(long Version, IReadOnlyDictionary<string, string>? All, IReadOnlyDictionary<string, string?>? Changed);
