//! The system's health: what reaches the brain, within the limits of the scenario's properties.

use crate::model::state::{Health, Indicator, Scale, Signal, format_number};

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::new(
            "brain",
            "oxygen in the brain",
            Signal::Mean(
                "oxygen that leaves the brain",
                Scale {
                    normal: (80.0, f64::MAX),
                    resolution: 8.0,
                    format: |value| tr!("{} ml/l", format_number(value)),
                },
            ),
        ),
        Indicator::new(
            "brain",
            "CO₂ in the blood",
            Signal::Mean(
                "carbon dioxide pressure",
                Scale { normal: (25.0, 55.0), resolution: 3.0, format: |value| tr!("{} mmHg", format_number(value)) },
            ),
        ),
        Indicator::new("heart", "heartbeats per second", Signal::Progress(&["beats"])),
        Indicator::new(
            "brain",
            "blood sugar",
            Signal::Mean(
                "sugar in blood",
                Scale {
                    normal: (600.0, 1500.0),
                    resolution: 60.0,
                    format: |value| tr!("{} mg/l", format_number(value)),
                },
            ),
        ),
        Indicator::new(
            "brain",
            "urea in the blood",
            Signal::Mean(
                "urea in blood",
                Scale { normal: (0.0, 400.0), resolution: 10.0, format: |value| tr!("{} mg/l", format_number(value)) },
            ),
        ),
    ],
    ..Health::NONE
};
