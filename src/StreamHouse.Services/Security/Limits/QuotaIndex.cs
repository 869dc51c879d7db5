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

    private readonly Dictionary<(string Kind, QuotaEntity Entity), double> _rates = [];
    private readonly HashSet<string> _kinds = [];

    public QuotaIndex(IReadOnlyList<Quota> quotas)
    {
        All = quotas;
        foreach (Quota quota in quotas)
        {
            QuotaEntity entity = IPAddress.TryParse(quota.Entity.Ip, out IPAddress? ip) ? new(Ip: ip.Unmapped().ToString()) : quota.Entity;
            foreach ((string kind, double rate) in quota.Values)
            {
                _rates[(kind, entity)] = rate;
                _kinds.Add(kind);
            }
        }
    }

    private enum Part
    {
        Absent,
        Default,
        Own,
    }

    public IReadOnlyList<Quota> All { get; }

    /// <summary>Finds the quota that applies to a client, by its user's name or else by the alias. Null if there is none.</summary>
    public QuotaBucket? Find(QuotaKind kind, string user, string clientId, string? alias = null)
    {
        if (_kinds.Count == 0 || !_kinds.Contains(kind.Name))
        {
            return null;
        }
        foreach ((Part ofUser, Part ofClient) in Order)
        {
            // A client without an id has no quota of its own. Its empty name would be taken for the default.
            if ((ofClient != Part.Own || clientId.Length > 0)
                && (_rates.TryGetValue((kind.Name, new QuotaEntity(NameOf(ofUser, user), NameOf(ofClient, clientId))), out double rate)
                    || (ofUser == Part.Own && alias is not null
                        && _rates.TryGetValue((kind.Name, new QuotaEntity(alias, NameOf(ofClient, clientId))), out rate))))
            {
                return new QuotaBucket(kind.Name, ofUser == Part.Absent ? null : user, ofClient == Part.Absent ? null : clientId, rate);
            }
        }
        return null;
    }

    /// <summary>Finds the quota of new connections from an address. Null if there is none.</summary>
    public double? FindConnectionRate(IPAddress address) =>
        _rates.TryGetValue((QuotaKind.Connections.Name, new QuotaEntity(Ip: address.ToString())), out double rate)
        || _rates.TryGetValue((QuotaKind.Connections.Name, new QuotaEntity(Ip: QuotaEntity.Default)), out rate) ? rate : null;

    private static string? NameOf(Part part, string own) => part == Part.Own ? own : part == Part.Default ? QuotaEntity.Default : null;
}
