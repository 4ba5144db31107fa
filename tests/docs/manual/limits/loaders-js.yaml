title: JavaScript loaders
limits:
  - name: Size of a script
    constant: host/config/files.MaxScript
    unit: bytes
    scope: script
    beyond: The script is refused.
  - name: Size of a script in a shared worker
    constant: loaders/js.maxSharedSource
    unit: bytes
    scope: script
    beyond: The script gets its own worker.
  - name: Nesting of new code
    value: 500
    source: loaders/js/internal/syntax/nesting.go
    text: "NewCodeNesting = NestingLimits{Code: 500, Pattern: 128}"
    scope: script
    beyond: Deployments, changes of a tenant's definition, `loader check` and `loader build` refuse the script.
  - name: Nesting of groups in the regular expression literals of new code
    value: 128
    source: loaders/js/internal/syntax/nesting.go
    text: "NewCodeNesting = NestingLimits{Code: 500, Pattern: 128}"
    scope: script
    beyond: Deployments, changes of a tenant's definition, `loader check` and `loader build` refuse the script.
  - name: Nesting of configured or stored code, also in a rollback
    value: 10000
    source: loaders/js/internal/syntax/nesting.go
    text: "EngineNesting = NestingLimits{Code: 10000, Pattern: 1000}"
    scope: script
    beyond: The script is refused. In `eval` or `Function`, the call fails.
  - name: Nesting of groups in any regular expression
    value: 1000
    source: loaders/js/internal/syntax/nesting.go
    text: "EngineNesting = NestingLimits{Code: 10000, Pattern: 1000}"
    scope: script
    beyond: The script is refused. In `RegExp`, the call fails.
  - name: Operators in a chain such as `a + b + c`
    constant: loaders/js/internal/syntax.maxOperators
    scope: expression
    beyond: The script is refused.
  - name: Nesting of parsed JSON
    constant: loaders/js/internal/encode.MaxJSONDepth
    scope: value
    beyond: The call fails.
  - name: Nesting of a returned value
    constant: loaders/js/internal/encode.MaxDepth
    scope: value
    beyond: The load fails.
  - name: Nesting of function calls
    constant: loaders/js/guest.maxCalls
    scope: call
    beyond: The load fails with a stack overflow.
  - name: Calls of one namespace in a worker
    constant: loaders/js.maxDensity
    scope: worker
    beyond: Further calls run in another worker, or wait for one.
  - name: Additional workers for reruns that run alone
    constant: loaders/js.maxIsolated
    scope: namespace on an instance
    beyond: Further reruns wait.
  - name: Keys that are remembered to run alone
    constant: loaders/js.maxQuarantined
    scope: namespace on an instance
    beyond: Another key is forgotten.
  - name: Buffered responses of origins
    constant: loaders/js.sharedBodyBytes
    unit: bytes
    scope: namespace on an instance
    beyond: Only 8 calls keep reading, or `max-instances` if it is set higher. The others [wait](loaders-js.md#overload).
  - name: Headers of a request
    constant: loaders/js/internal/web.maxHeaders
    scope: request
    beyond: The call fails.
  - name: Requests in flight
    constant: loaders/js/worker.maxQuestions
    scope: call
    beyond: Further requests wait.
  - name: Pending requests, reads and timers
    constant: loaders/js/guest.maxPending
    scope: call
    beyond: The call fails.
  - name: Unread input of a `DecompressionStream`
    value: 1024KiB
    source: loaders/js/internal/web/scripts/transforms.cjs
    text: maxUnreadInput = 1024 * 1024
    scope: stream
    beyond: Writes wait.
  - name: Unread output of a `DecompressionStream`
    value: 64KiB
    source: loaders/js/internal/web/scripts/transforms.cjs
    text: maxUnreadOutput = 64 * 1024
    scope: stream
    beyond: Decompression waits for the reader.
  - name: Compiled `RegExp` patterns that are kept
    constant: loaders/js/internal/web.maxCachedPatterns
    scope: script in a worker
    beyond: Later calls compile further patterns again.
  - name: Text of the kept `RegExp` patterns
    constant: loaders/js/internal/web.maxCachedPatternBytes
    unit: bytes
    scope: script in a worker
    beyond: Later calls compile further patterns again.
  - name: Bits of an RSA key, which has at least 1,024
    constant: loaders/js/internal/webcrypto.maxRSABits
    scope: key
    beyond: The call fails.
  - name: Size of the PEM text of a key
    constant: loaders/js/internal/webcrypto.maxPEMBytes
    unit: bytes
    scope: key
    beyond: The call fails.
  - name: Bits of a generated RSA key
    constant: loaders/js/internal/webcrypto.maxGeneratedRSABits
    scope: key
    beyond: The call fails.
  - name: PBKDF2 iterations, summed over the output blocks
    constant: loaders/js/internal/webcrypto.maxPBKDF2Work
    scope: operation
    beyond: The call fails.
  - name: Size of `salt` or `info` in PBKDF2 and HKDF
    constant: loaders/js/internal/webcrypto.maxKDFInput
    unit: bytes
    scope: operation
    beyond: The call fails.
  - name: Nested errors in the log
    constant: loaders/js/guest.maxDetailErrors
    scope: error
    beyond: Further causes are left out.
  - name: Properties of an error in the log
    constant: loaders/js/guest.maxDetailProperties
    scope: error
    beyond: Further properties are left out.
