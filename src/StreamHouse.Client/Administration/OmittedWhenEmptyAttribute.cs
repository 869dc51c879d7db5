namespace StreamHouse.Client.Administration;

/// <summary>Marks a list that the HTTP API leaves out while it is empty.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class OmittedWhenEmptyAttribute : Attribute;
