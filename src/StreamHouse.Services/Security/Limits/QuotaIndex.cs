using System.Collections.Immutable;
using System.Net;

namespace StreamHouse.Services.Security.Limits;

/// <summary>Identifies the clients that share a quota. A new rate is a new bucket, so old debt does not outlive a change.</summary>
/// <param name="Kind">The quota's name.</param>
/// <param name="User">Null if all users share it.</param>
/// <param name="ClientId">Null if all client ids share it.</param>
/// <param name="Rate">The quota's value.</param>
internal readonly record struct QuotaBucket(string Kind, string? User, string? ClientId, double Rate);

/// <summary>All quotas, arranged for finding those of one client. Immutable.</summary>
internal sealed class QuotaIndex
{
    // Kafka's order, from the most specific entity to the least.
    private static readonly (Part User, Part ClientId)[] Order =
    [
        (Part.Own, Part.Own), (Part.Own, Part.Default), (Part.Own, Part.Absent), (Part.Default, Part.Own), (Part.Default, Part.Default),
        (Part.Default, Part.Absent), (Part.Absent, Part.Own), (Part.Absent, Part.Default),
    ];

    // Several entities can spell one address in different ways. The first of them that has a kind counts.
    private readonly ImmutableDictionary<QuotaEntity, Quota[]> _quotas = [];
    private readonly ImmutableDictionary<string, int> _kinds = [];

    public QuotaIndex(IEnumerable<Quota> quotas)
        : this(null, [], quotas)
    {
    }

    private QuotaIndex(QuotaIndex? former, IEnumerable<Quota> removed, IEnumerable<Quota> added)
    {
        var quotas = (former ?? this)._quotas.ToBuilder();
        var kinds = (former ?? this)._kinds.ToBuilder();
        foreach ((Quota quota, int count) in removed.Select(q => (q, -1)).Concat(added.Select(q => (q, 1))))
        {
            QuotaEntity entity = IPAddress.TryParse(quota.Entity.Ip, out IPAddress? ip) ? new(Ip: ip.Unmapped().ToString()) : quota.Entity;
            IEnumerable<Quota> others = quotas.GetValueOrDefault(entity, []).Where(q => q.Entity != quota.Entity);
            Quota[] alike = [.. (count > 0 ? others.Append(quota) : others).OrderBy(q => q.Entity.Ip, StringComparer.Ordinal)];
            quotas.Remove(entity);
            if (alike.Length > 0)
            {
                quotas[entity] = alike;
            }
            foreach (string kind in quota.Values.Keys)
            {
                kinds[kind] = kinds.GetValueOrDefault(kind) + count;
            }
        }
        (_quotas, _kinds) = (quotas.ToImmutable(), kinds.ToImmutable());
    }

    private enum Part
    {
        Absent,
        Default,
        Own,
    }

    public IReadOnlyList<Quota> All => field ??=
    [
        .. _quotas.Values.SelectMany(alike => alike).OrderBy(q => q.Entity.User, StringComparer.Ordinal)
            .ThenBy(q => q.Entity.ClientId, StringComparer.Ordinal).ThenBy(q => q.Entity.Ip, StringComparer.Ordinal),
    ];

    /// <summary>Returns the index after the quotas of an entity were added, changed or removed. It shares most of its memory with this one.</summary>
    public QuotaIndex Replace(Quota? old, Quota? next) => (old ?? next) is null ? this : new(this, old is null ? [] : [old], next is null ? [] : [next]);

    /// <summary>Finds the quota that applies to a client, by its user's name or else by the alias. Null if there is none.</summary>
    public QuotaBucket? Find(QuotaKind kind, string user, string clientId, string? alias = null)
    {
        if (_quotas.IsEmpty || _kinds.GetValueOrDefault(kind.Name) == 0)
        {
            return null;
        }
        foreach ((Part ofUser, Part ofClient) in Order)
        {
            // A client without an id has no quota of its own. Its empty name would be taken for the default.
            if ((ofClient != Part.Own || clientId.Length > 0)
                && (TryFind(kind.Name, new QuotaEntity(NameOf(ofUser, user), NameOf(ofClient, clientId)), out double rate)
                    || (ofUser == Part.Own && alias is not null
                        && TryFind(kind.Name, new QuotaEntity(alias, NameOf(ofClient, clientId)), out rate))))
            {
                return new QuotaBucket(kind.Name, ofUser == Part.Absent ? null : user, ofClient == Part.Absent ? null : clientId, rate);
            }
        }
        return null;
    }

    /// <summary>Finds the quota of new connections from an address. Null if there is none.</summary>
    public double? FindConnectionRate(IPAddress address) =>
        TryFind(QuotaKind.Connections.Name, new QuotaEntity(Ip: address.ToString()), out double rate)
        || TryFind(QuotaKind.Connections.Name, new QuotaEntity(Ip: QuotaEntity.Default), out rate) ? rate : null;

    private bool TryFind(string kind, QuotaEntity entity, out double rate)
    {
        foreach (Quota quota in _quotas.GetValueOrDefault(entity, []))
        {
            if (quota.Values.TryGetValue(kind, out rate))
            {
                return true;
            }
        }
        rate = 0;
        return false;
    }

    private static string? NameOf(Part part, string own) => part == Part.Own ? own : part == Part.Default ? QuotaEntity.Default : null;
}
