using StreamHouse.Contracts;
using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Registry.Catalogs;

/// <summary>The error codes of Confluent's protocol. The first three digits are the HTTP status.</summary>
internal enum RegistryError
{
    Incompatible = 409,
    SubjectNotFound = 40401,
    VersionNotFound = 40402,
    SchemaNotFound = 40403,
    SubjectSoftDeleted = 40404,
    SubjectNotSoftDeleted = 40405,
    VersionSoftDeleted = 40406,
    VersionNotSoftDeleted = 40407,
    NoOwnLevel = 40408,
    NoOwnMode = 40409,
    InvalidSchema = 42201,
    InvalidVersion = 42202,
    InvalidLevel = 42203,
    InvalidMode = 42204,
    NotPermitted = 42205,
    StillReferenced = 42206,
    IdMismatch = 42207,
    InvalidSubject = 42208,
    TooLarge = 42209,
}

/// <summary>A refusal of the registry.</summary>
internal sealed class RegistryException(RegistryError error, string message) : BrokerException(CodeOf(error), AuditEvent.Shorten(message))
{
    public RegistryError Error => error;

    private static BrokerErrorCode CodeOf(RegistryError error) => error switch
    {
        RegistryError.Incompatible => BrokerErrorCode.IncompatibleSchema,
        RegistryError.InvalidSchema or RegistryError.TooLarge => BrokerErrorCode.InvalidSchema,
        RegistryError.InvalidVersion or RegistryError.InvalidLevel or RegistryError.InvalidMode
            or RegistryError.InvalidSubject => BrokerErrorCode.InvalidRequest,
        RegistryError.NotPermitted or RegistryError.StillReferenced or RegistryError.IdMismatch or RegistryError.SubjectNotSoftDeleted
            or RegistryError.VersionNotSoftDeleted => BrokerErrorCode.SchemaChangeRefused,
        _ => BrokerErrorCode.SchemaNotFound,
    };
}
